#include "common/platform/governance/proposal.h"

#include <sodium.h>

#include "common/platform/governance/change.h"
#include "common/platform/json/json_input.h"
#include "common/platform/json/json_field.h"
#include "common/platform/keys/ssh_agent.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/binding.h"
#include "common/pure/governance/notice.h"

static void append_new(json_t *array, json_t *value)
{
    MUST(json_array_append_new(array, value) == 0);
}

uint64_t electors_now_ms(const struct electors *electors)
{
    return electors->block_time_ms != 0 ? electors->block_time_ms : clock_wall_ms();
}

/* Only its own cluster knows the schema in force; whoever submits the event adds it. */
static bool no_schema(const void *, enum event_type, struct hash *ret_digest)
{
    *ret_digest = (struct hash){{0}};
    return true;
}

static enum apm_err take_event(json_t *event, struct proposal *proposal,
                               struct error_detail *ret_detail)
{
    static const struct event_json_context context = {.schema_of = no_schema};
    struct wire_event record;
    char *text = json_dumps(event, JSON_COMPACT);
    MUST(text != nullptr);
    enum apm_err err =
        event_json_parse(span_of(text, strlen(text)), &context, &proposal->event, ret_detail);
    free(text);
    if (err != APM_OK)
        return err;
    enum event_type type = proposal->event.type;
    if (!approval_is_needed(type))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "%s needs nobody's approval: submit it with `apm2 event submit`",
                       event_info(type)->name);

    const struct span bytes = span_of(proposal->event.bytes, proposal->event.size);
    MUST(wire_decode_as(WIRE_event, bytes, &record) == WIRE_OK);
    MUST(event_payload_decode(type, record.payload, &proposal->payload).verdict == PAYLOAD_OK);
    if (type == EVENT_RootSetChanged &&
        !electorate_read_next(&proposal->payload.RootSetChanged, &proposal->next))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "it names a T0 key twice, or fewer keys than have to agree");
    return APM_OK;
}

enum apm_err proposal_new(json_t *event, const struct hash *chain, const struct electors *electors,
                          struct proposal **ret_proposal, struct error_detail *ret_detail)
{
    struct proposal *proposal = mem_new(1, sizeof(*proposal));
    proposal->chain = *chain;
    proposal->electors = *electors;
    enum apm_err err = take_event(event, proposal, ret_detail);
    json_decref(event);
    if (err != APM_OK) {
        proposal_destroy(&proposal);
        return err;
    }
    proposal->content = approval_content(chain, proposal->event.type, &proposal->payload);
    proposal->expires_at_ms = approval_expires_at(proposal->event.type, &proposal->payload);
    *ret_proposal = proposal;
    return APM_OK;
}

void proposal_destroy(struct proposal **proposal)
{
    if (*proposal != nullptr)
        acts_release(&(*proposal)->acts);
    free(*proposal);
    *proposal = nullptr;
}

/* ---- as JSON ---- */

static json_t *electors_json(const struct electors *electors)
{
    json_t *t0 = json_array(), *validators = json_array();

    for (uint32_t i = 0; i < electors->t0.n; i++)
        append_new(t0, json_of_hex(electors->t0.keys[i].b, sizeof(struct key)));
    for (uint32_t i = 0; i < electors->n_validators; i++)
        append_new(validators,
                   json_pack("{s:s, s:o}", "id", electors->ids[i], "key",
                             json_of_hex(electors->validators[i].b, sizeof(struct key))));
    json_t *json = json_pack("{s:o, s:I, s:o}", "t0", t0, "t0_threshold",
                             (json_int_t)electors->t0.threshold, "validators", validators);
    if (electors->block_time_ms != 0)
        json_set(json, "block_time_ms", json_integer((json_int_t)electors->block_time_ms));
    return json;
}

static bool read_electors(const json_t *json, struct electors *ret_electors)
{
    const json_t *t0 = json_object_get(json, "t0"), *rows = json_object_get(json, "validators");
    struct electors electors = {0};
    uint64_t threshold;

    if (!json_field_u64(json, "t0_threshold", T0_KEYS_MAX, &threshold) || threshold == 0 ||
        json_array_size(t0) > T0_KEYS_MAX || json_array_size(rows) > VALIDATORS_MAX)
        return false;
    if (json_object_get(json, "block_time_ms") != nullptr &&
        !json_field_u64(json, "block_time_ms", INT64_MAX, &electors.block_time_ms))
        return false;
    electors.t0.threshold = (uint32_t)threshold;
    for (uint32_t *n = &electors.t0.n; *n < json_array_size(t0); ++*n)
        if (!json_hex(json_array_get(t0, *n), sizeof(struct key), electors.t0.keys[*n].b))
            return false;
    for (uint32_t *n = &electors.n_validators; *n < json_array_size(rows); ++*n) {
        const json_t *row = json_array_get(rows, *n);
        if (!json_field_hex(row, "key", sizeof(struct key), electors.validators[*n].b) ||
            !json_field_text(row, "id", electors.ids[*n], sizeof(electors.ids[*n])))
            return false;
    }
    *ret_electors = electors;
    return true;
}

bool proposal_read_t0(const json_t *json, struct t0_set *ret_t0)
{
    const json_t *keys = json_object_get(json, "keys");
    struct t0_set t0 = {0};
    uint64_t threshold;

    if (!json_field_u64(json, "threshold", T0_KEYS_MAX, &threshold) ||
        json_array_size(keys) > T0_KEYS_MAX)
        return false;
    t0.threshold = (uint32_t)threshold;
    for (; t0.n < json_array_size(keys); t0.n++)
        if (!json_hex(json_array_get(keys, t0.n), sizeof(struct key), t0.keys[t0.n].b))
            return false;
    *ret_t0 = t0;
    return true;
}

static json_t *event_json(const struct proposal *proposal)
{
    json_t *whole = event_json_of(span_of(proposal->event.bytes, proposal->event.size));
    json_t *event = json_pack("{s:O, s:O}", "type", json_object_get(whole, "type"), "payload",
                              json_object_get(whole, "payload"));
    json_decref(whole);
    MUST(event != nullptr);
    return event;
}

enum apm_err proposal_again(const struct proposal *proposal, const struct electors *electors,
                            struct proposal **ret_proposal, struct error_detail *ret_detail)
{
    const enum apm_err err =
        proposal_new(event_json(proposal), &proposal->chain, electors, ret_proposal, ret_detail);

    if (err == APM_OK)
        (*ret_proposal)->acts = acts_copy(&proposal->acts);
    return err;
}

json_t *proposal_to_json(const struct proposal *proposal)
{
    json_t *json = json_object(), *approvals = json_array();

    for (uint32_t i = 0; i < proposal->approvals.n; i++) {
        const struct approval *approval = &proposal->approvals.list[i];
        append_new(approvals,
                   json_pack("{s:o, s:o}", "key", json_of_hex(approval->key.b, sizeof(struct key)),
                             "signature", json_of_hex(approval->signature.b, sizeof(struct sig))));
    }
    json_set(json, "version", json_integer(PROPOSAL_VERSION));
    json_set(json, "id", json_of_hex(proposal->content.b, sizeof(struct hash)));
    json_set(json, "chain_id", json_of_hex(proposal->chain.b, sizeof(struct hash)));
    json_set(json, "event", event_json(proposal));
    if (proposal->acts.n > 0)
        json_set(json, "acts", acts_to_json(&proposal->acts));
    json_set(json, "electors", electors_json(&proposal->electors));
    json_set(json, "approvals", approvals);
    return json;
}

static enum apm_err read_approvals(const json_t *rows, struct proposal *proposal,
                                   struct error_detail *ret_detail)
{
    enum apm_err err = APM_OK;

    for (size_t i = 0; i < json_array_size(rows) && err == APM_OK; i++) {
        const json_t *row = json_array_get(rows, i);
        struct approval approval;
        if (!json_field_hex(row, "key", sizeof(approval.key), approval.key.b) ||
            !json_field_hex(row, "signature", sizeof(approval.signature), approval.signature.b))
            return explain(ret_detail, APM_ERR_BAD_INPUT, "approval %zu is malformed", i + 1);
        err = proposal_add(proposal, &approval, ret_detail);
    }
    return err;
}

enum apm_err proposal_from_json(const json_t *json, struct proposal **ret_proposal,
                                struct error_detail *ret_detail)
{
    uint64_t version;
    struct hash chain, id;
    struct electors electors;
    struct proposal *proposal = nullptr;

    if (!json_field_u64(json, "version", PROPOSAL_VERSION, &version) ||
        !json_field_hex(json, "chain_id", sizeof(chain), chain.b) ||
        !json_field_hex(json, "id", sizeof(id), id.b) ||
        !json_is_object(json_object_get(json, "event")) ||
        !read_electors(json_object_get(json, "electors"), &electors))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "not a proposal, as `apm2 governance show ID --output FILE` writes it");
    enum apm_err err = proposal_new(json_deep_copy(json_object_get(json, "event")), &chain,
                                    &electors, &proposal, ret_detail);
    if (err != APM_OK)
        return err;
    if (!hash_eq(&proposal->content, &id))
        err = explain(ret_detail, APM_ERR_BAD_INPUT,
                      "the proposal was changed after it was made: get it again");
    if (err == APM_OK && proposal->event.type == EVENT_RootActsApproved)
        err = acts_from_json(json_object_get(json, "acts"),
                             &proposal->payload.RootActsApproved.acts, &proposal->acts, ret_detail);
    if (err == APM_OK)
        err = read_approvals(json_object_get(json, "approvals"), proposal, ret_detail);
    if (err == APM_OK)
        *ret_proposal = proposal;
    else
        proposal_destroy(&proposal);
    return err;
}

enum apm_err proposal_read(const char *path, struct proposal **ret_proposal,
                           struct error_detail *ret_detail)
{
    struct error_detail detail = {""};
    json_t *json = nullptr;
    enum apm_err err = json_input_file(path, PROPOSAL_FILE_BYTES_MAX, 0, &json, ret_detail);
    if (err != APM_OK)
        return err;
    err = proposal_from_json(json, ret_proposal, &detail);
    json_decref(json);
    return err == APM_OK ? err : explain(ret_detail, err, "%s: %s", path, detail.text);
}

json_t *proposal_payload(const struct proposal *proposal)
{
    json_t *event = event_json(proposal);
    json_t *payload = json_incref(json_object_get(event, "payload"));
    const struct span bytes = approvals_bytes(&proposal->approvals);
    char hex[2 * EVENT_APPROVALS_MAX + 1];

    json_decref(event);
    hex_encode(bytes.data, bytes.size, hex);
    if (bytes.size > 0)
        json_set(payload, "approvals", json_string(hex));
    return payload;
}

enum apm_err proposal_card(const struct proposal *proposal, struct card *ret_card)
{
    const struct span *record = change_card(proposal);

    if (record == nullptr)
        return APM_ERR_NOT_FOUND;
    return card_from_record(*record, ret_card) ? APM_OK : APM_ERR_BAD_INPUT;
}

/* ---- approvals ---- */

static bool is_listed(const struct t0_set *t0, const struct key *key)
{
    for (uint32_t i = 0; i < t0->n; i++)
        if (key_eq(&t0->keys[i], key))
            return true;
    return false;
}

static bool is_elector(const struct electors *electors, const struct key *key)
{
    if (is_listed(&electors->t0, key))
        return true;
    for (uint32_t i = 0; i < electors->n_validators; i++)
        if (key_eq(&electors->validators[i], key))
            return true;
    return false;
}

enum apm_err proposal_add(struct proposal *proposal, const struct approval *approval,
                          struct error_detail *ret_detail)
{
    char key[65];
    hex_encode(approval->key.b, sizeof(approval->key.b), key);

    if (!is_elector(&proposal->electors, &approval->key) &&
        !is_listed(&proposal->next, &approval->key))
        return explain(ret_detail, APM_ERR_DENIED,
                       "%.16s... is neither a T0 key nor a validator's: it has no say here", key);
    if (!approval_verify(approval, &proposal->chain, &proposal->content))
        return explain(ret_detail, APM_ERR_DENIED,
                       "the approval by %.16s... was signed for another change", key);
    if (!approvals_add(&proposal->approvals, approval))
        return explain(ret_detail, APM_ERR_TOO_LARGE, "it has %u approvals, more than it needs",
                       APPROVALS_MAX);
    return APM_OK;
}

enum apm_err proposal_check_time(const struct proposal *proposal, uint64_t now_ms,
                                 struct error_detail *ret_detail)
{
    if (now_ms >= proposal->expires_at_ms)
        return explain(ret_detail, APM_ERR_REJECTED,
                       "the proposal has expired: have the change proposed again");
    if (proposal->expires_at_ms > now_ms + APPROVAL_LIFE_MAX_MS)
        return explain(ret_detail, APM_ERR_REJECTED,
                       "the proposal expires in more than 30 days, which no cluster takes: is the "
                       "clock right here, and where it was made? Have the change proposed again");
    return APM_OK;
}

enum apm_err proposal_sign(struct proposal *proposal, const struct sign_pair *pair, uint64_t now_ms,
                           struct error_detail *ret_detail)
{
    struct approval approval = {.key = pair->public_key};
    uint8_t statement[APPROVAL_STATEMENT_BYTES];
    enum apm_err err = proposal_check_time(proposal, now_ms, ret_detail);

    if (err != APM_OK)
        return err;
    approval_statement(&proposal->chain, &proposal->content, statement);
    err = sign_pair_sign(pair, span_of(statement, sizeof(statement)), &approval.signature,
                         ret_detail);
    return err == APM_OK ? proposal_add(proposal, &approval, ret_detail) : err;
}

void proposal_merge(struct proposal *proposal, const struct proposal *copy)
{
    struct error_detail ignored; /* of those who are no electors any more */

    for (uint32_t i = 0; i < copy->approvals.n; i++)
        if (proposal_add(proposal, &copy->approvals.list[i], &ignored) != APM_OK)
            continue;
}

uint64_t proposal_rules(const struct proposal *proposal)
{
    return proposal->event.type == EVENT_ParameterChanged
               ? parameter_rules(proposal->payload.ParameterChanged.assignment)
               : 0;
}

bool proposal_is_rewind(const struct proposal *proposal)
{
    return proposal->event.type == EVENT_ParameterChanged &&
           parameter_is_rewind(proposal->payload.ParameterChanged.assignment);
}

struct support proposal_support(const struct proposal *proposal)
{
    const struct electorate electorate = {
        &proposal->electors.t0,          proposal->electors.validators,
        proposal->electors.n_validators, proposal->next.n > 0 ? &proposal->next : nullptr,
        proposal_rules(proposal) > 0,    proposal_is_rewind(proposal)};
    struct support support =
        electorate_count(&electorate, proposal->event.type, approvals_bytes(&proposal->approvals));

    if (proposal->is_t0_replaced)
        support.t0 = 0;
    return support;
}

bool proposal_is_bound(const struct proposal *proposal)
{
    const struct binding binding = {t0_digest(&proposal->electors.t0),
                                    electors_now_ms(&proposal->electors)};

    return binding_holds(&binding, proposal->expires_at_ms);
}

bool proposal_is_signed_by(const struct proposal *proposal, const struct key *key)
{
    return approvals_count(approvals_bytes(&proposal->approvals), key, 1) == 1;
}
