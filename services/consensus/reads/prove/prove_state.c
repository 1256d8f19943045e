/* lease_proof and object_proof: the holder of a resource or an object as it is now, signed
 * for the asker's nonce. */
#include "services/consensus/reads/prove/prove.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/consensus/authority/query/object_query.h"
#include "services/consensus/query/query.h"
#include "services/consensus/authority/query/type_query.h"
#include "services/consensus/authority/query/party_query.h"

static bool read_word(const json_t *args, const char *name, char *ret_text, size_t capacity)
{
    return json_field_text(args, name, ret_text, capacity) &&
           claim_is_word(log_text(ret_text), capacity - 1);
}

static bool read_question(struct query_args *args, struct claim *claim)
{
    const json_t *json = query_json(args);
    /* A signature on an old state would make the proof false. */
    bool is_good =
        json_object_get(json, "stale") == nullptr &&
        read_word(json, "namespace", claim->space, sizeof(claim->space)) &&
        (claim->kind == CLAIM_LEASE
             ? read_word(json, "resource", claim->resource, sizeof(claim->resource))
             : read_word(json, "name", claim->object.name, sizeof(claim->object.name))) &&
        read_word(json, "nonce", claim->nonce, sizeof(claim->nonce));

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

/* Returns the member that carries the value. nullptr: there is no such object. */
static json_t *take_object(const struct authority *authority, struct claim *claim)
{
    struct claim_object *object = &claim->object;
    uint8_t *value = mem_resize(nullptr, OBJECT_VALUE_MAX);
    struct object_fact fact;

    if (!authority_find_object(authority, log_text(claim->space), log_text(object->name), value,
                               &fact)) {
        free(value);
        return nullptr;
    }
    object->revision = fact.revision;
    object->created = fact.created;
    object->n_changes = fact.n_changes;
    object->value = hash_bytes(fact.value);
    claim->lease_id = fact.lease_id;
    (void)span_to_text(fact.lease, object->lease, sizeof(object->lease));
    (void)span_to_text(fact.typed.type, object->type, sizeof(object->type));
    (void)span_to_text(fact.typed.state, object->state, sizeof(object->state));

    char *hex = mem_new(2 * fact.value.size + 1, 1);
    hex_encode(fact.value.data, fact.value.size, hex);
    json_t *more = json_pack("{s:s}", "value", hex);
    free(hex);
    free(value);
    return more;
}

/* False: the object exists, and its author is not known. */
static bool take_author(const struct authority *authority, struct claim *claim)
{
    struct object_parties parties;

    if (!authority_object_parties(authority, log_text(claim->space), log_text(claim->object.name),
                                  &parties))
        return true;
    MUST(claim_set_party(claim, &parties.author));
    return claim_has_party(claim);
}

void prove_state(struct reads *reads, const struct asker *asker, enum claim_kind kind,
                 struct query_args *args)
{
    const struct authority *authority = replica_authority(reads->replica);
    struct claim claim = {.kind = kind};
    struct claim_signature own = {.height = replica_height(reads->replica),
                                  .time_ms = reads_state_ms(reads)};
    struct lease_view lease = {.token = 0};
    char message[ID_BYTES_MAX + 32];

    if (!read_question(args, &claim)) {
        reads_refuse(reads, asker, APM_ERR_BAD_INPUT,
                     "this proof needs a namespace, a resource or an object's name, and a nonce "
                     "in printable ASCII without spaces, and is never stale",
                     nullptr);
        return;
    }
    if (!authority_has_space(authority, log_text(claim.space))) {
        (void)snprintf(message, sizeof(message), "no namespace \"%s\"", claim.space);
        reads_refuse(reads, asker, APM_ERR_NOT_FOUND, message, "apm2 namespace list");
        return;
    }
    if (kind == CLAIM_LEASE &&
        authority_find_lease(authority, log_text(claim.space), log_text(claim.resource), &lease) &&
        lease.over_at_ms > own.time_ms) /* READ 6 */
        take_lease(&lease, &claim, &own);
    if (claim.state != CLAIM_FREE && query_flag(args, "party")) {
        claim.issuer = lease.issuer;
        memcpy(claim.member, lease.member.text, sizeof(claim.member));
    }
    if (kind == CLAIM_OBJECT && query_flag(args, "party") && !take_author(authority, &claim)) {
        reads_refuse(reads, asker, APM_ERR_BAD_INPUT,
                     "the writer of a plain object is kept only if it wrote in a joint namespace "
                     "under rules 6; prove the write's record, with --seq N --party",
                     "apm2 object history NAME --all");
        return;
    }
    json_t *more = kind == CLAIM_OBJECT ? take_object(authority, &claim) : nullptr;
    if (kind == CLAIM_OBJECT && query_flag(args, "votes")) /* older clients cannot read them */
        authority_claim_votes(authority, log_text(claim.space), &claim.object);
    prove_sign(reads, asker, &claim, &own, more);
}
