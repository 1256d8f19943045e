/*
 * ignored - validators whose removal this node's operators have asked for.
 *
 * Until the removal is approved, expires, is withdrawn or is void, this node takes no proposal,
 * vote or timeout from them. That is as safe as a lost message. It hears them again whenever the
 * others are no quorum, or requests have waited too long: the removal itself needs a block.
 *
 * The list is kept in the data directory, so that it outlives a restart.
 */
#ifndef APM2_IGNORED_H
#define APM2_IGNORED_H

#include "common/platform/service/service.h"
#include "common/pure/wire/wire.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/query/query.h"
#include "services/consensus/roster/roster.h"

struct ignored {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    struct driver *driver;
    const struct peers *peers;
    /* Has T0 voided the proposal with this id? */
    bool (*is_void)(void *context, const struct hash *proposal);
    void *context;

    struct {
        struct hash instance; /* of the validator's safety record, as the removal names it */
        uint64_t until_ms;    /* by the wall clock */
    } list[VALIDATORS_MAX];
    uint32_t n;
    uint64_t now;          /* who is ignored at this moment, a bit each */
    struct term asked_for; /* the last term in which such a leader was asked to hand off */
};

/* At a start. A file that cannot be read is an empty list. */
void ignored_load(struct ignored *ignored);
void ignored_turn(struct ignored *ignored, uint64_t now_ms);
enum apm_err query_ignore(struct ignored *ignored, struct query_args *args, struct buf *ret_body);
bool ignored_drops(const struct ignored *ignored, uint32_t from, enum wire_id id);

#endif
