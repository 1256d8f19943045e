/*
 * inviting - lets the holder of an invitation ask for its place among the validators.
 *
 * An operator makes the invitation here, and the new node sends its card here. The card then
 * becomes a proposal that all nodes know and that T0 may approve.
 */
#ifndef APM2_INVITING_H
#define APM2_INVITING_H

#include "common/platform/service/service.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/invitations/invitations.h"
#include "services/consensus/query/query.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/status/status.h"

struct observation_client;

struct inviter {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    const struct driver *driver;
    const struct replica *replica;
    const struct status *status;

    struct invitations invitations;
    struct observation_client *board; /* where all nodes find proposals */
    uint64_t put;                     /* the request under way there; 0: none */
    struct hash putting;              /* the digest of its invitation */
    uint64_t put_ms;                  /* not before */
};

[[nodiscard]] enum apm_err inviting_start(struct inviter *inviter);
void inviting_stop(struct inviter *inviter);
void inviting_turn(struct inviter *inviter, uint64_t now_ms);
uint64_t inviting_deadline(const struct inviter *inviter);

enum apm_err query_invite(struct inviter *inviter, struct query_args *args, struct buf *ret_body);
enum apm_err query_judge_card(const struct inviter *inviter, struct query_args *args,
                              struct buf *ret_body);
/* Answered to anybody who knows an invitation's secret. */
enum apm_err query_invited(struct inviter *inviter, struct query_args *args, struct buf *ret_body);
enum apm_err query_join(struct inviter *inviter, struct query_args *args, struct buf *ret_body);

#endif
