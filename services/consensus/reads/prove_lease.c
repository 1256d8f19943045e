/* lease_proof: the holder of a resource now, signed for the asker's nonce. */
#include "services/consensus/reads/prove.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "services/consensus/query/query.h"

static bool read_word(const json_t *args, const char *name, char *ret_text, size_t capacity)
{
    return json_field_text(args, name, ret_text, capacity) &&
           claim_is_word(log_text(ret_text), capacity - 1);
}

static bool read_question(struct span args, struct claim *claim)
{
    json_t *json = admin_args(args);
    /* A signature on an old state would make the proof false. */
    bool is_good = json_object_get(json, "stale") == NULL &&
                   read_word(json, "namespace", claim->space, sizeof(claim->space)) &&
                   read_word(json, "resource", claim->resource, sizeof(claim->resource)) &&
                   read_word(json, "nonce", claim->nonce, sizeof(claim->nonce));

    json_decref(json);
    return is_good;
}

static void take_lease(const struct lease_view *lease, struct claim *claim,
                       struct claim_signature *own)
{
    claim->state = lease->expires_at_ms > own->time_ms ? CLAIM_HELD : CLAIM_ENDING;
    MUST(span_to_text(lease->holder, claim->holder, sizeof(claim->holder)));
    claim->lease_id = lease->id;
    claim->token = lease->token;
    claim->issued_ms = lease->issued_at_ms;
    own->expires_ms = lease->expires_at_ms;
}

void prove_lease(struct reads *reads, const struct asker *asker, struct span args)
{
    const struct authority *authority = replica_authority(reads->replica);
    struct claim claim = {.kind = CLAIM_LEASE};
    struct claim_signature own = {.height = replica_height(reads->replica),
                                  .time_ms = reads_now_ms(reads)};
    struct lease_view lease;
    char message[ID_BYTES_MAX + 32];

    if (!read_question(args, &claim)) {
        reads_refuse(reads, asker, APM_ERR_BAD_INPUT,
                     "a lease proof needs a namespace, a resource and a nonce in printable ASCII "
                     "without spaces, and is never stale",
                     NULL);
        return;
    }
    if (!authority_has_space(authority, log_text(claim.space))) {
        (void)snprintf(message, sizeof(message), "no namespace \"%s\"", claim.space);
        reads_refuse(reads, asker, APM_ERR_NOT_FOUND, message, "apm2 namespace list");
        return;
    }
    if (authority_find_lease(authority, log_text(claim.space), log_text(claim.resource), &lease) &&
        lease.free_at_ms > own.time_ms) /* READ 6 */
        take_lease(&lease, &claim, &own);
    prove_sign(reads, asker, &claim, &own, NULL);
}
