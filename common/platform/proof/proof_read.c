/* A proof from JSON. Unknown members and second spellings are refused, so that nothing in a valid
 * file escapes the checks. */
#include "common/platform/proof/proof.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/platform/json/party_json.h"

/* One object that is being read. After the first fault all reads give zeros. */
struct object {
    const json_t *json;
    const char *name;
    size_t n_taken;
    struct error_detail *fault; /* empty: none so far */
};

static void refuse(const struct object *object, const char *member)
{
    if (object->fault->text[0] == 0)
        (void)explain(object->fault, APM_ERR_BAD_INPUT,
                      "\"%s\" of %s is missing or has another form", member, object->name);
}

static const json_t *take(struct object *object, const char *member)
{
    object->n_taken++;
    return json_object_get(object->json, member);
}

static bool has(const struct object *object, const char *member)
{
    return json_object_get(object->json, member) != nullptr;
}

static void finish(const struct object *object)
{
    if (object->fault->text[0] == 0 && json_object_size(object->json) != object->n_taken)
        (void)explain(object->fault, APM_ERR_BAD_INPUT,
                      "%s has a member that does not belong there", object->name);
}

static uint64_t take_number(struct object *object, const char *member, uint64_t max)
{
    uint64_t number = 0;

    object->n_taken++;
    if (!json_field_u64(object->json, member, max, &number))
        refuse(object, member);
    return number;
}

static void take_word(struct object *object, const char *member, char *ret_text, size_t capacity)
{
    const struct span text = json_span(take(object, member));

    if (!claim_is_word(text, capacity - 1) || !span_to_text(text, ret_text, capacity))
        refuse(object, member);
}

static bool is_lower_hex(const json_t *value)
{
    size_t size = json_string_length(value);

    return size > 0 && size % 2 == 0 &&
           strspn(json_string_value(value), "0123456789abcdef") == size;
}

static struct hash take_hash(struct object *object, const char *member)
{
    const json_t *value = take(object, member);
    struct hash hash = {{0}};

    if (!is_lower_hex(value) || !json_hex(value, sizeof(hash.b), hash.b))
        refuse(object, member);
    return hash;
}

bool proof_base64_read(const json_t *value, struct buf *ret_bytes)
{
    const struct span text = json_span(value);
    size_t size = text.size / 4 * 3;

    if (text.size == 0)
        return json_is_string(value);
    /* libsodium 1.0.18 takes bytes above 127 for digits. */
    if (!claim_is_word(text, SIZE_MAX) || text.size % 4 != 0)
        return false;
    size -= (size_t)(text.data[text.size - 1] == '=') + (text.data[text.size - 2] == '=');
    uint8_t *out = buf_reserve(ret_bytes, size);
    if (out == nullptr || sodium_base642bin(out, size, json_string_value(value), text.size, nullptr,
                                            &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
        return false;
    buf_grow(ret_bytes, size);
    return true;
}

static struct span take_blob(struct object *object, const char *member, size_t max,
                             struct proof *owner)
{
    struct buf bytes;

    buf_init(&bytes, max);
    if (!proof_base64_read(take(object, member), &bytes))
        refuse(object, member);
    MUST(owner->n_blobs < PROOF_BLOBS_MAX);
    owner->blobs[owner->n_blobs++] = bytes.data;
    return buf_span(&bytes);
}

/* ---- claims ---- */

static bool read_outcomes(const json_t *value, struct claim *claim)
{
    const char *at = json_is_string(value) ? json_string_value(value) : "";

    while (*at != 0) {
        char *name = nullptr;
        unsigned long long count = strtoull(at, &name, 10);
        size_t size = strcspn(name, ",");
        uint8_t code = 0;
        if (count == 0 || count > BUNDLE_EVENTS_MAX - claim->n_codes || size == 0 ||
            !outcome_named(span_of(name + 1, size - 1), &code))
            return false;
        memset(claim->codes + claim->n_codes, code, count);
        claim->n_codes += (uint32_t)count;
        at = name + size + (name[size] == ',');
    }
    json_t *spelled = proof_outcomes_json(claim);
    bool is_canonical = claim->n_codes > 0 && json_equal(spelled, value);
    json_decref(spelled);
    return is_canonical;
}

static void take_optional_word(struct object *object, const char *member, char *ret_text,
                               size_t capacity)
{
    if (has(object, member))
        take_word(object, member, ret_text, capacity);
}

static void read_issuer(struct object *object, struct claim *claim)
{
    const struct hash issuer = take_hash(object, "issuer");

    memcpy(claim->issuer.b, issuer.b, sizeof(issuer.b));
    if (!claim_names_party(claim))
        refuse(object, "issuer");
    take_optional_word(object, "member", claim->member, sizeof(claim->member));
}

static void read_lease(struct object *object, struct claim *claim)
{
    const struct span state = json_span(take(object, "state"));

    take_word(object, "resource", claim->resource, sizeof(claim->resource));
    take_word(object, "nonce", claim->nonce, sizeof(claim->nonce));
    while (claim->state < CLAIM_ENDING && !span_is_text(state, proof_state_name(claim->state)))
        claim->state++;
    if (!span_is_text(state, proof_state_name(claim->state)))
        refuse(object, "state");
    if (claim->state == CLAIM_FREE)
        return;
    take_word(object, "holder", claim->holder, sizeof(claim->holder));
    claim->lease_id = take_hash(object, "lease_id");
    claim->token = take_number(object, "token", PROOF_NUMBER_MAX);
    claim->issued_ms = take_number(object, "issued_ms", PROOF_TIME_MAX_MS);
    if (has(object, "issuer"))
        read_issuer(object, claim);
}

static void take_keys(struct object *object, const char *member, struct claim_keys *keys)
{
    const json_t *list = take(object, member);
    bool is_good = json_is_array(list) && json_array_size(list) <= CLAIM_VOTERS_MAX;

    for (; is_good && keys->n < json_array_size(list); keys->n++) {
        const json_t *key = json_array_get(list, keys->n);
        is_good = is_lower_hex(key) && json_hex(key, sizeof(struct key), keys->all[keys->n].b);
    }
    if (!is_good)
        refuse(object, member);
}

static void read_votes(struct object *object, struct claim_object *own)
{
    const struct hash requester = take_hash(object, "requester");

    memcpy(own->requester.b, requester.b, sizeof(requester.b));
    own->need = take_number(object, "need", CLAIM_VOTERS_MAX);
    if (own->need == 0)
        refuse(object, "need");
    take_keys(object, "yes", &own->yes);
    take_keys(object, "no", &own->no);
}

static void read_object(struct object *object, struct claim *claim)
{
    struct claim_object *own = &claim->object;

    take_word(object, "name", own->name, sizeof(own->name));
    take_word(object, "nonce", claim->nonce, sizeof(claim->nonce));
    own->revision = take_number(object, "revision", PROOF_NUMBER_MAX);
    if (own->revision == 0)
        return;
    own->created = take_number(object, "created_revision", PROOF_NUMBER_MAX);
    own->n_changes = take_number(object, "changes", PROOF_NUMBER_MAX);
    own->value = take_hash(object, "value_digest");
    take_optional_word(object, "lease", own->lease, sizeof(own->lease));
    if (has(object, "lease"))
        claim->lease_id = take_hash(object, "lease_id");
    take_optional_word(object, "type", own->type, sizeof(own->type));
    take_optional_word(object, "state", own->state, sizeof(own->state));
    if (has(object, "need"))
        read_votes(object, own);
}

static void read_record(struct object *object, struct claim *claim)
{
    claim->seq = take_number(object, "seq", PROOF_NUMBER_MAX);
    claim->height = take_number(object, "height", PROOF_NUMBER_MAX);
    claim->subject = take_hash(object, "subject");
    claim->position = take_number(object, "position", BUNDLE_EVENTS_MAX - 1);
    claim->n_codes = 1;
    if (!outcome_named(json_span(take(object, "outcome")), &claim->codes[0]))
        refuse(object, "outcome");
}

static void read_bundle(struct object *object, struct claim *claim)
{
    claim->subject = take_hash(object, "id");
    claim->seq = take_number(object, "first_seq", PROOF_NUMBER_MAX);
    claim->height = take_number(object, "height", PROOF_NUMBER_MAX);
    if (!read_outcomes(take(object, "outcomes"), claim))
        refuse(object, "outcomes");
}

static bool read_voters(const json_t *list, struct claim_keys *voters)
{
    bool is_good = json_is_array(list) && json_array_size(list) == voters->n;
    struct key room[PARTY_SIGNERS_MAX];

    for (uint32_t i = 0; is_good && i < voters->n; i++) {
        struct party voter = {.key = {{0}}};
        is_good = party_of_json(json_array_get(list, i), room, &voter) &&
                  !key_is_zero(&voter.key) && !party_is_t0(&voter) && voter.login.size == 0;
        voters->signed_by[i] = voter.key;
        voters->members[i] = voter.member;
    }
    return is_good;
}

static void read_parties(struct object *object, struct claim *claim)
{
    struct key room[PARTY_SIGNERS_MAX];
    struct party party;

    if (!party_of_json(take(object, "party"), room, &party) || !claim_set_party(claim, &party))
        refuse(object, "party");
    if (claim->object.need == 0)
        return;
    if (!read_voters(take(object, "yes_parties"), &claim->object.yes))
        refuse(object, "yes_parties");
    if (!read_voters(take(object, "no_parties"), &claim->object.no))
        refuse(object, "no_parties");
}

static void read_claim(struct object *file, struct claim *claim)
{
    static void (*const readers[])(struct object *,
                                   struct claim *) = {[CLAIM_LEASE] = read_lease,
                                                      [CLAIM_RECORD] = read_record,
                                                      [CLAIM_BUNDLE] = read_bundle,
                                                      [CLAIM_OBJECT] = read_object};

    while (claim->kind < CLAIM_OBJECT && !has(file, proof_claim_name(claim->kind)))
        claim->kind++;
    struct object object = {take(file, proof_claim_name(claim->kind)), "the claim", 0, file->fault};
    take_word(&object, "namespace", claim->space, sizeof(claim->space));
    readers[claim->kind](&object, claim);
    if (has(&object, "party") && (!claim_is_of_present(claim) || claim->object.revision != 0))
        read_parties(&object, claim);
    finish(&object);
}

/* ---- evidence ---- */

static void read_signature(struct object *object, const struct claim *claim,
                           struct claim_signature *own)
{
    struct buf bytes;

    take_word(object, "validator", own->validator, sizeof(own->validator));
    if (claim_is_of_present(claim)) {
        own->height = take_number(object, "height", PROOF_NUMBER_MAX);
        own->time_ms = take_number(object, "time_ms", PROOF_TIME_MAX_MS);
    }
    if (claim->state != CLAIM_FREE)
        own->expires_ms = take_number(object, "expires_ms", PROOF_TIME_MAX_MS);
    buf_init(&bytes, sizeof(own->sig.b));
    if (proof_base64_read(take(object, "signature"), &bytes) && bytes.size == sizeof(own->sig.b))
        memcpy(own->sig.b, bytes.data, bytes.size);
    else
        refuse(object, "signature");
    buf_release(&bytes);
    finish(object);
}

static void read_signatures(struct object *file, struct proof *proof)
{
    const json_t *list = take(file, "signatures");

    if (!json_is_array(list) || json_array_size(list) > VALIDATORS_MAX) {
        refuse(file, "signatures");
        return;
    }
    proof->n_signatures = (uint32_t)json_array_size(list);
    for (uint32_t i = 0; i < proof->n_signatures; i++) {
        struct object object = {json_array_get(list, i), "a signature", 0, file->fault};
        read_signature(&object, &proof->claim, &proof->signatures[i]);
    }
}

static void read_certificate(struct object *file, struct proof *proof)
{
    struct object object = {take(file, "certificate"), "the certificate", 0, file->fault};
    struct inclusion *inclusion = &proof->inclusion;

    proof->has_certificate = true;
    inclusion->chain_before = take_hash(&object, "chain_before");
    inclusion->first_seq = take_number(&object, "first_seq", PROOF_NUMBER_MAX);
    inclusion->leaves = take_blob(&object, "leaves", INCLUSION_BYTES_MAX, proof);
    inclusion->later = take_blob(&object, "later", INCLUSION_BYTES_MAX, proof);
    inclusion->n_records = take_number(&object, "n_records", PROOF_NUMBER_MAX);
    inclusion->tree_root = take_hash(&object, "tree_root");
    inclusion->path = take_blob(&object, "path", INCLUSION_STEPS_MAX * INCLUSION_STEP_BYTES, proof);
    inclusion->authority_root = take_hash(&object, "authority_root");
    inclusion->header = take_blob(&object, "header", HEADER_BYTES_MAX, proof);
    inclusion->commit = take_blob(&object, "commit", QC_BYTES_MAX, proof);
    finish(&object);
}

static void read_epochs(struct object *file, struct proof *proof)
{
    const json_t *list = take(file, "epochs");
    bool is_good = json_is_array(list);

    for (size_t i = 0; is_good && i < json_array_size(list); i++)
        is_good = is_lower_hex(json_array_get(list, i));
    if (is_good)
        proof->epochs = json_deep_copy(list);
    else
        refuse(file, "epochs");
}

static void read_file(struct object *file, struct proof *proof)
{
    proof->chain = take_hash(file, "chain");
    proof->epoch = take_number(file, "epoch", PROOF_NUMBER_MAX);
    read_claim(file, &proof->claim);
    /* A certificate does not cover a party. */
    if (!claim_is_of_present(&proof->claim) && !claim_has_party(&proof->claim) &&
        has(file, "certificate"))
        read_certificate(file, proof);
    else
        read_signatures(file, proof);
    if (proof->claim.kind != CLAIM_LEASE && has(file, "content")) {
        proof->content = take_blob(file, "content", LARGE_BUNDLE_BYTES_MAX, proof);
        if (proof->content.size == 0)
            refuse(file, "content");
    }
    read_epochs(file, proof);
    finish(file);
}

struct proof *proof_from_json(const json_t *json, struct error_detail *ret_detail)
{
    struct error_detail fault = {""};
    struct object file = {json, "the proof", 0, &fault};
    const struct span format = json_span(take(&file, "format"));

    if (!span_is_text(format, PROOF_FORMAT) && !span_is_text(format, PROOF_FORMAT_WITH_PARTY) &&
        !span_is_text(format, PROOF_FORMAT_WITH_PARTIES)) {
        (void)explain(ret_detail, APM_ERR_BAD_INPUT,
                      "its \"format\" is not " PROOF_FORMAT
                      ": it is no proof, or needs a newer verifier");
        return nullptr;
    }
    struct proof *proof = mem_new(1, sizeof(*proof));
    read_file(&file, proof);
    if (!span_is_text(format, proof_format_of(&proof->claim)))
        refuse(&file, "format");
    if (fault.text[0] != 0) {
        (void)explain(ret_detail, APM_ERR_BAD_INPUT, "%s", fault.text);
        proof_destroy(&proof);
    }
    return proof;
}

void proof_destroy(struct proof **proof)
{
    if (*proof == nullptr)
        return;
    for (uint32_t i = 0; i < (*proof)->n_blobs; i++)
        free((*proof)->blobs[i]);
    json_decref((*proof)->epochs);
    free(*proof);
    *proof = nullptr;
}
