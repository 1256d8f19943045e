/* What a verifier says of a proof: one sentence for people, and the same facts for programs. */
#include "common/platform/proof/proof.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/date.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/platform/json/json_show.h"
#include "common/platform/json/party_json.h"

#define SENTENCE_BYTES_MAX (24u * KIB)
/* A longer payload or list of outcomes is left to the JSON. */
constexpr unsigned QUOTED_BYTES_MAX = 600;

void proof_say_time(struct buf *out, const char *before, uint64_t time_ms)
{
    buf_printf(out, "%s%s", before, date_in_milliseconds(time_ms).text);
}

static void say_keys(struct buf *out, const char *lead, const struct key *keys, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        buf_text(out, i == 0 ? lead : " and ");
        buf_hex(out, span_of(keys[i].b, sizeof(keys[i].b)));
    }
}

static void say_party(struct buf *out, const char *lead, struct party party)
{
    json_t *json = party_json(&party);

    buf_text(out, lead);
    party_say(json, out);
    json_decref(json);
}

static void say_voters(struct buf *out, const char *lead, const struct claim *claim,
                       const struct claim_keys *voters)
{
    if (!claim_has_party(claim))
        say_keys(out, lead, voters->all, voters->n);
    for (uint32_t i = 0; claim_has_party(claim) && i < voters->n; i++)
        say_party(out, i == 0 ? lead : " and ", claim_voter(voters, i));
}

static void say_lease(struct buf *out, const struct claim *claim, const struct claim_times *times)
{
    if (claim->state == CLAIM_FREE)
        buf_printf(out, "the resource %s in namespace %s had no holder", claim->resource,
                   claim->space);
    else
        buf_printf(out,
                   claim->state == CLAIM_HELD
                       ? "the resource %s in namespace %s was held by %s with token %" PRIu64
                       : "the resource %s in namespace %s was still blocked by the expired lease "
                         "of %s with token %" PRIu64,
                   claim->resource, claim->space, claim->holder, claim->token);
    proof_say_time(out, " at some time from ", times->earliest_ms);
    proof_say_time(out, " to ", times->latest_ms);
    if (claim->state == CLAIM_HELD)
        proof_say_time(out, ", due to expire no earlier than ", times->expires_ms);
    if (claim_names_party(claim))
        say_keys(out, ", taken by the key ", &claim->issuer, 1);
    if (claim->member[0] != 0)
        buf_printf(out, " of the member %s", claim->member);
}

static void say_votes(struct buf *out, const struct claim *claim)
{
    const struct claim_object *object = &claim->object;

    if (claim_has_party(claim))
        say_party(out, ", requested by ", claim_party(claim));
    else
        say_keys(out, ", requested by ", &object->requester, 1);
    buf_printf(out, ", with %u of %" PRIu64 " approvals", object->yes.n, object->need);
    say_voters(out, ", yes from ", claim, &object->yes);
    say_voters(out, ", no from ", claim, &object->no);
}

static void say_object(struct buf *out, const struct claim *claim, const json_t *content,
                       const struct claim_times *times)
{
    const struct claim_object *object = &claim->object;
    char *value =
        json_show(json_object_get(content, object->need > 0 ? "data" : "value"), JSON_COMPACT);

    buf_printf(out, "the object %s in namespace %s", object->name, claim->space);
    if (object->revision == 0)
        buf_text(out, " did not exist");
    else
        buf_printf(out, " had revision %" PRIu64, object->revision);
    if (object->state[0] != 0)
        buf_printf(out, ", the state %s", object->state);
    if (value != nullptr && strlen(value) <= QUOTED_BYTES_MAX)
        buf_printf(out, " and the value %s", value);
    else if (object->revision != 0)
        buf_printf(out, " and a value with the digest %s", hash_to_text(&object->value).text);
    proof_say_time(out, " at some time from ", times->earliest_ms);
    proof_say_time(out, " to ", times->latest_ms);
    if (object->need > 0)
        say_votes(out, claim);
    else if (claim_has_party(claim))
        say_party(out, object->state[0] != 0 ? ", created by " : ", written by ",
                  claim_party(claim));
    free(value);
}

static void say_actor(struct buf *out, const json_t *content)
{
    const char *actor = json_string_value(json_object_get(content, "actor"));

    if (json_object_get(content, "acts_for") != nullptr)
        buf_printf(out, " by T0 and delivered by actor %s", actor);
    else if (json_object_get(content, "submitted_for") != nullptr)
        buf_printf(out, " submitted as an act of T0 and delivered by actor %s", actor);
    else if (actor != nullptr)
        buf_printf(out, " by actor %s", actor);
}

static void say_event(struct buf *out, const json_t *content)
{
    const json_t *event = json_array_get(json_object_get(content, "events"), 0);
    const char *type = json_string_value(json_object_get(event, "type"));
    const char *actor = json_string_value(json_object_get(content, "actor"));
    char *payload = json_show(json_object_get(event, "payload"), JSON_COMPACT);

    buf_printf(out, ", the %sevent", actor == nullptr ? "derived " : "");
    if (type != nullptr)
        buf_printf(out, " %s", type);
    if (payload != nullptr && strlen(payload) <= QUOTED_BYTES_MAX)
        buf_printf(out, " %s", payload);
    say_actor(out, content);
    buf_char(out, ',');
    free(payload);
}

static void say_record(struct buf *out, const struct claim *claim, const json_t *content)
{
    buf_printf(out, "record %" PRIu64 " of namespace %s", claim->seq, claim->space);
    if (content != nullptr)
        say_event(out, content);
    else
        buf_printf(out, ", with subject %s and position %" PRIu64 ",",
                   hash_to_text(&claim->subject).text, claim->position);
    buf_printf(out, " is final at height %" PRIu64 " with the outcome %s", claim->height,
               outcome_name(claim->codes[0]));
}

static void say_bundle(struct buf *out, const struct claim *claim, const json_t *content)
{
    json_t *outcomes = proof_outcomes_json(claim);
    uint32_t n_applied = 0;

    buf_printf(out, "bundle %s", hash_to_text(&claim->subject).text);
    say_actor(out, content);
    buf_printf(out, " is final in namespace %s at height %" PRIu64 " with the outcomes ",
               claim->space, claim->height);
    for (uint32_t i = 0; i < claim->n_codes; i++)
        n_applied += claim->codes[i] == OUTCOME_APPLIED;
    if (json_string_length(outcomes) <= QUOTED_BYTES_MAX)
        buf_text(out, json_string_value(outcomes));
    else
        buf_printf(out, "%u APPLIED and %u rejected", n_applied, claim->n_codes - n_applied);
    json_decref(outcomes);
}

/* nullptr: none. */
static const struct lineage_epoch *last_recovery(const struct lineage *lineage)
{
    for (uint32_t i = lineage->n; i > 0; i--)
        if (lineage->epochs[i - 1].is_recovery)
            return &lineage->epochs[i - 1];
    return nullptr;
}

static void say_evidence(struct buf *out, const struct proof *proof, const struct lineage *lineage)
{
    const struct lineage_epoch *recovery = last_recovery(lineage);
    uint32_t n_validators = lineage->epochs[lineage->n - 1].set.n;

    buf_text(out, proof->has_certificate ? ", as certified by a quorum" : ", as signed");
    if (claim_is_of_present(&proof->claim))
        buf_printf(out, " for nonce %s", proof->claim.nonce);
    for (uint32_t i = 0; i < proof->n_signatures; i++) {
        const char *joint = i + 1 < proof->n_signatures ? "," : " and";
        buf_printf(out, "%s %s", i == 0 ? " by" : joint, proof->signatures[i].validator);
    }
    buf_printf(out, " of the %u validator%s of epoch %" PRIu64, n_validators,
               n_validators > 1 ? "s" : "", proof->epoch);
    if (recovery != nullptr)
        buf_printf(out, ", after a recovery by T0 at height %" PRIu64, recovery->height);
}

static json_t *sentence_of(const struct proof *proof, const struct lineage *lineage,
                           const json_t *content)
{
    const struct claim *claim = &proof->claim;
    struct buf out;

    buf_init(&out, SENTENCE_BYTES_MAX);
    buf_text(&out, "valid: ");
    if (claim_is_of_present(claim)) {
        const struct claim_times times = claim_times_of(proof->signatures, proof->n_signatures);
        if (claim->kind == CLAIM_LEASE)
            say_lease(&out, claim, &times);
        else
            say_object(&out, claim, content, &times);
    } else {
        (claim->kind == CLAIM_RECORD ? say_record : say_bundle)(&out, claim, content);
        if (claim_has_party(claim))
            say_party(&out, ", as an act of ", claim_party(claim));
    }
    say_evidence(&out, proof, lineage);
    MUST(!out.overflow);
    json_t *sentence = json_string(buf_str(&out));
    buf_release(&out);
    return sentence;
}

static json_t *claim_json(const struct proof *proof)
{
    json_t *json = proof_claim_json(&proof->claim);

    if (!claim_is_of_present(&proof->claim))
        return json;
    const struct claim_times times = claim_times_of(proof->signatures, proof->n_signatures);
    json_set(json, "earliest_ms", json_integer((json_int_t)times.earliest_ms));
    json_set(json, "latest_ms", json_integer((json_int_t)times.latest_ms));
    if (proof->claim.state != CLAIM_FREE)
        json_set(json, "expires_ms", json_integer((json_int_t)times.expires_ms));
    if (claim_names_party(&proof->claim))
        json_set(json, "party",
                 json_pack("{s:O*, s:O}", "member", json_object_get(json, "member"), "key",
                           json_object_get(json, "issuer")));
    return json;
}

json_t *proof_report_valid(const struct proof *proof, const struct lineage *lineage,
                           json_t *content)
{
    const struct lineage_epoch *recovery = last_recovery(lineage);
    json_t *report = json_object(), *signers = json_array();

    json_set(report, "valid", json_true());
    json_set(report, "sentence", sentence_of(proof, lineage, content));
    json_set(report, "chain", json_of_hex(proof->chain.b, sizeof(proof->chain.b)));
    json_set(report, "epoch", json_integer((json_int_t)proof->epoch));
    if (recovery != nullptr)
        json_set(report, "recovered_height", json_integer((json_int_t)recovery->height));
    json_set(report, "evidence",
             json_string(proof->has_certificate ? "certificate" : "signatures"));
    for (uint32_t i = 0; i < proof->n_signatures; i++)
        MUST(json_array_append_new(signers, json_string(proof->signatures[i].validator)) == 0);
    if (!proof->has_certificate)
        json_set(report, "signers", json_incref(signers));
    json_decref(signers);
    json_set(report, proof_claim_name(proof->claim.kind), claim_json(proof));
    if (content != nullptr)
        json_set(report, "content", json_incref(content));
    return report;
}

json_t *proof_report_invalid(enum proof_verdict verdict, const char *detail)
{
    struct buf out;

    buf_init(&out, SENTENCE_BYTES_MAX);
    buf_printf(&out, "not valid: %s%s", proof_verdict_text(verdict), detail[0] != 0 ? ": " : "");
    /* jansson quotes a member that is given twice, and that text is a stranger's. */
    for (const char *at = detail; *at != 0; at++)
        buf_char(&out, *at >= ' ' && *at <= '~' ? *at : '?');
    json_t *report = json_pack("{s:b, s:s, s:s}", "valid", 0, "sentence", buf_str(&out), "cause",
                               proof_verdict_name(verdict));
    MUST(report != nullptr);
    buf_release(&out);
    return report;
}
