/*
 * recall - releasing a lease under which somebody may still work.
 *
 * Its holder finds out when it renews the lease the next time. Until the lease could have ended,
 * nobody else must get the resource. So one bundle releases the lease and issues another in its
 * place, which is not renewed. It lasts a whole ttl, not only the remainder, because a renewal may
 * be ordered just before the bundle. `lease hold` releases it as soon as its command has ended.
 * Where a bundle may have only one event, recall_queued.h does the same in steps.
 */
#ifndef APM2_CLI_RECALL_H
#define APM2_CLI_RECALL_H

#include "services/cli/ops/lease/lease_call.h"

/* Afterwards the call's grant is the one in the old one's place, if that was released. */
[[nodiscard]] enum apm_err recall_submit(struct lease_call *call, struct command_error *ret_error);

/* Did the last event release the lease, and does another keep its place? */
bool recall_is_done(const struct lease_call *call);

/* Is `holder` the name under which a lease of `recalled` is kept after its recall? */
bool recall_is_of(const char *holder, const char *recalled);

/* For a release that has met the lease `id` of `holder` instead of its own grant. If that lease
 * keeps the place of a recalled one, the hint becomes the command that ends it. */
void recall_hint(const struct lease_call *call, const char *holder, const char *id,
                 struct command_error *error);

/* Was the lease issued by this key to keep the place of one that was recalled? */
bool recall_made(const uint8_t actor[APM2_HASH_BYTES], const struct apm2_lease *lease);

/* A format of advice.h, for the resource and the lease id. */
#define RELEASE_NOW "apm2 lease release %s --lease-id %s --now"

#endif
