/* A proof as JSON. */
#include "common/platform/proof/proof.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/platform/json/party_json.h"

static void set_hash(json_t *object, const char *name, const struct hash *hash)
{
    json_set(object, name, json_of_hex(hash->b, sizeof(hash->b)));
}

json_t *proof_base64_json(struct span bytes)
{
    size_t capacity = sodium_base64_encoded_len(bytes.size, sodium_base64_VARIANT_ORIGINAL);
    char *text = mem_new(1, capacity);

    if (bytes.size > 0)
        (void)sodium_bin2base64(text, capacity, bytes.data, bytes.size,
                                sodium_base64_VARIANT_ORIGINAL);
    json_t *json = json_string_nocheck(text);
    free(text);
    return json;
}

const char *proof_claim_name(enum claim_kind kind)
{
    static const char *const names[] = {[CLAIM_LEASE] = "lease",
                                        [CLAIM_RECORD] = "record",
                                        [CLAIM_BUNDLE] = "bundle",
                                        [CLAIM_OBJECT] = "object"};

    return names[kind];
}

const char *proof_format_of(const struct claim *claim)
{
    if (claim_has_party(claim))
        return PROOF_FORMAT_WITH_PARTIES;
    return claim_names_party(claim) ? PROOF_FORMAT_WITH_PARTY : PROOF_FORMAT;
}

const char *proof_state_name(enum claim_state state)
{
    static const char *const names[] = {
        [CLAIM_FREE] = "free", [CLAIM_HELD] = "held", [CLAIM_ENDING] = "ending"};

    return names[state];
}

json_t *proof_outcomes_json(const struct claim *claim)
{
    struct buf text;

    buf_init(&text, BUNDLE_EVENTS_MAX * ID_BYTES_MAX);
    for (uint32_t from = 0, end = 0; from < claim->n_codes; from = end) {
        while (end < claim->n_codes && claim->codes[end] == claim->codes[from])
            end++;
        buf_printf(&text, "%s%u %s", from > 0 ? ", " : "", end - from,
                   outcome_name(claim->codes[from]));
    }
    json_t *json = json_string(buf_str(&text));
    buf_release(&text);
    return json;
}

static void set_word(json_t *json, const char *name, const char *word)
{
    if (word[0] != 0)
        json_set(json, name, json_string(word));
}

static void set_lease(json_t *json, const struct claim *claim)
{
    json_set(json, "resource", json_string(claim->resource));
    json_set(json, "nonce", json_string(claim->nonce));
    json_set(json, "state", json_string(proof_state_name(claim->state)));
    if (claim->state == CLAIM_FREE)
        return;
    json_set(json, "holder", json_string(claim->holder));
    set_hash(json, "lease_id", &claim->lease_id);
    json_set_u64(json, "token", claim->token);
    json_set_u64(json, "issued_ms", claim->issued_ms);
    if (claim_names_party(claim))
        json_set(json, "issuer", json_of_hex(claim->issuer.b, sizeof(claim->issuer.b)));
    set_word(json, "member", claim->member);
}

static void set_keys(json_t *json, const char *name, const struct claim_keys *keys)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < keys->n; i++)
        MUST(json_array_append_new(list, json_of_hex(keys->all[i].b, sizeof(struct key))) == 0);
    json_set(json, name, list);
}

static void set_object(json_t *json, const struct claim *claim)
{
    const struct claim_object *object = &claim->object;

    json_set(json, "name", json_string(object->name));
    json_set(json, "nonce", json_string(claim->nonce));
    json_set_u64(json, "revision", object->revision);
    if (object->revision == 0)
        return;
    json_set_u64(json, "created_revision", object->created);
    json_set_u64(json, "changes", object->n_changes);
    set_hash(json, "value_digest", &object->value);
    set_word(json, "lease", object->lease);
    if (object->lease[0] != 0)
        set_hash(json, "lease_id", &claim->lease_id);
    set_word(json, "type", object->type);
    set_word(json, "state", object->state);
    if (object->need == 0)
        return;
    json_set(json, "requester", json_of_hex(object->requester.b, sizeof(struct key)));
    json_set_u64(json, "need", object->need);
    set_keys(json, "yes", &object->yes);
    set_keys(json, "no", &object->no);
}

static void set_voters(json_t *json, const char *name, const struct claim_keys *voters)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < voters->n; i++) {
        const struct party voter = claim_voter(voters, i);
        MUST(json_array_append_new(list, party_json(&voter)) == 0);
    }
    json_set(json, name, list);
}

static void set_parties(json_t *json, const struct claim *claim)
{
    const struct party party = claim_party(claim);

    json_set(json, "party", party_json(&party));
    if (claim->object.need == 0)
        return;
    set_voters(json, "yes_parties", &claim->object.yes);
    set_voters(json, "no_parties", &claim->object.no);
}

json_t *proof_claim_json(const struct claim *claim)
{
    json_t *json = json_object();

    json_set(json, "namespace", json_string(claim->space));
    switch (claim->kind) {
    case CLAIM_LEASE:
        set_lease(json, claim);
        break;
    case CLAIM_OBJECT:
        set_object(json, claim);
        break;
    case CLAIM_RECORD:
        json_set_u64(json, "seq", claim->seq);
        json_set_u64(json, "height", claim->height);
        set_hash(json, "subject", &claim->subject);
        json_set_u64(json, "position", claim->position);
        json_set(json, "outcome", json_string(outcome_name(claim->codes[0])));
        break;
    case CLAIM_BUNDLE:
        set_hash(json, "id", &claim->subject);
        json_set_u64(json, "first_seq", claim->seq);
        json_set_u64(json, "height", claim->height);
        json_set(json, "outcomes", proof_outcomes_json(claim));
        break;
    }
    if (claim_has_party(claim))
        set_parties(json, claim);
    return json;
}

static json_t *signatures_json(const struct proof *proof)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < proof->n_signatures; i++) {
        const struct claim_signature *own = &proof->signatures[i];
        json_t *json = json_object();
        json_set(json, "validator", json_string(own->validator));
        if (claim_is_of_present(&proof->claim)) {
            json_set_u64(json, "height", own->height);
            json_set_u64(json, "time_ms", own->time_ms);
        }
        if (proof->claim.state != CLAIM_FREE)
            json_set_u64(json, "expires_ms", own->expires_ms);
        json_set(json, "signature", proof_base64_json(span_of(own->sig.b, sizeof(own->sig.b))));
        MUST(json_array_append_new(list, json) == 0);
    }
    return list;
}

static json_t *certificate_json(const struct inclusion *inclusion)
{
    json_t *json = json_object();

    set_hash(json, "chain_before", &inclusion->chain_before);
    json_set_u64(json, "first_seq", inclusion->first_seq);
    json_set(json, "leaves", proof_base64_json(inclusion->leaves));
    json_set(json, "later", proof_base64_json(inclusion->later));
    json_set_u64(json, "n_records", inclusion->n_records);
    set_hash(json, "tree_root", &inclusion->tree_root);
    json_set(json, "path", proof_base64_json(inclusion->path));
    set_hash(json, "authority_root", &inclusion->authority_root);
    json_set(json, "header", proof_base64_json(inclusion->header));
    json_set(json, "commit", proof_base64_json(inclusion->commit));
    return json;
}

json_t *proof_to_json(const struct proof *proof)
{
    json_t *json = json_object();

    json_set(json, "format", json_string(proof_format_of(&proof->claim)));
    set_hash(json, "chain", &proof->chain);
    json_set_u64(json, "epoch", proof->epoch);
    json_set(json, proof_claim_name(proof->claim.kind), proof_claim_json(&proof->claim));
    if (proof->has_certificate)
        json_set(json, "certificate", certificate_json(&proof->inclusion));
    else
        json_set(json, "signatures", signatures_json(proof));
    if (proof->content.size > 0)
        json_set(json, "content", proof_base64_json(proof->content));
    json_set(json, "epochs", proof->epochs != nullptr ? json_incref(proof->epochs) : json_array());
    return json;
}

char *proof_to_text(const struct proof *proof)
{
    json_t *json = proof_to_json(proof);
    char *text = json_into_text(json, JSON_INDENT(2));
    size_t size = strlen(text);
    text = mem_resize(text, size + 2);
    memcpy(text + size, "\n", 2);
    return text;
}
