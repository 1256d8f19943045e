/*
 * invitations - who may ask this node for a place among the validators.
 *
 * An operator of this node invites an id, and gets a secret for it. The first node that comes with
 * the secret and a card of that id spends the invitation; T0 then decides about the card. So a
 * secret gives nobody any authority, and the list is this node's own matter: it stands in its data
 * directory and not in the ledger, where strangers could fill the state of everybody.
 *
 * The list has digests of the secrets. An invitation that was spent stays as long as its request,
 * so that who asked can ask again how things are.
 */
#ifndef APM2_INVITATIONS_H
#define APM2_INVITATIONS_H

#include "common/platform/keys/card.h"

#define INVITATIONS_MAX 64u
#define INVITATION_LIFE_MAX_MS 86400000u /* a day */
/* As long as a proposal is open. */
#define REQUEST_LIFE_MS 604800000u

struct invitation {
    char id[ID_BYTES_MAX + 1];
    struct hash digest;     /* of its secret */
    uint64_t expires_at_ms; /* once it is spent: the request */
    bool is_spent;
    struct card card; /* meaningful when it is spent */
    bool is_posted;   /* likewise: all nodes can know of the request */
};

struct invitations {
    char path[1100];
    uint32_t n;
    struct invitation list[INVITATIONS_MAX];
};

/* Those of the last run, as far as the file can be read. IO, BAD_INPUT with the reason: there are
 * none, and the file is written anew with the next one. */
[[nodiscard]] enum apm_err invitations_open(struct invitations *invitations, const char *data_dir,
                                            struct error_detail *ret_detail);

struct invitation_life {
    uint64_t now_ms, ttl_ms;
};

/* Replaces an earlier one for the same id, except one that is spent: who asked keeps its request,
 * and another machine may ask as well. BUSY: too many are open; IO. */
[[nodiscard]] enum apm_err invitations_add(struct invitations *invitations, const char *id,
                                           struct invitation_life life, struct hash *ret_secret,
                                           struct error_detail *ret_detail);
/* NOT_FOUND: there is none that could still be used. */
[[nodiscard]] enum apm_err invitations_revoke(struct invitations *invitations, const char *id,
                                              uint64_t now_ms, struct error_detail *ret_detail);

/* nullptr: unknown, expired or revoked. */
struct invitation *invitations_find(struct invitations *invitations, const struct hash *secret,
                                    uint64_t now_ms);

/* The card comes with the invitation's secret: the same card may come again. Its request ends at
 * `expires_at_ms`. DENIED: it is for another id, or another card has spent it; IO. */
[[nodiscard]] enum apm_err invitations_spend(struct invitations *invitations,
                                             struct invitation *invitation, const struct card *card,
                                             uint64_t expires_at_ms,
                                             struct error_detail *ret_detail);

#endif
