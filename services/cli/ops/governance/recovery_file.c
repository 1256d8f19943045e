#include "services/cli/ops/governance/recovery.h"

#include <stdlib.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/keys/succession.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/recovery_expiry.h"

/* Version 1 has no expiry, rules, cards or summary. */
constexpr int RECOVERY_VERSION = 2;
#define RECOVERY_FILE_BYTES_MAX (256u * KIB)
constexpr uint64_t EXPIRES_MAX_MS = 99999999999000;

static bool has_cards(const struct recovery_plan *plan)
{
    return plan->proof.next.rules != 0;
}

/* ---- writing ---- */

static json_t *members_json(const struct recovery_plan *plan)
{
    json_t *rows = json_array();

    for (uint32_t i = 0; i < plan->proof.next.n; i++) {
        const struct member *member = &plan->proof.next.list[i];
        json_array_append_new(
            rows, json_pack("{s:s, s:o, s:o, s:o*}", "id", plan->cards[i].id, "key",
                            json_of_hex(member->key.b, sizeof(struct key)), "instance",
                            json_of_hex(member->instance.b, sizeof(struct hash)), "card",
                            has_cards(plan) ? card_to_json(&plan->cards[i]) : nullptr));
    }
    return rows;
}

static json_t *signatures_json(const struct recovery *recovery)
{
    json_t *rows = json_array();

    for (uint32_t i = 0; i < T0_KEYS_MAX; i++)
        json_array_append_new(rows, (recovery->signers >> i & 1) != 0
                                        ? json_of_hex(recovery->sigs[i].b, sizeof(struct sig))
                                        : json_null());
    return rows;
}

static json_t *t0_json(const struct t0_set *t0)
{
    json_t *keys = json_array();

    for (uint32_t i = 0; i < t0->n; i++)
        json_array_append_new(keys, json_of_hex(t0->keys[i].b, sizeof(struct key)));
    return keys;
}

static json_t *what_json(const struct recovery_plan *plan)
{
    const struct recovery *recovery = &plan->proof.recovery;
    const struct span text = has_cards(plan) ? recovery_text(recovery)
                                             : span_of(recovery->reason, recovery->reason_size);
    json_t *what = json_pack(
        "{s:I, s:I, s:o, s:o, s:s%, s:o}", "epoch", (json_int_t)recovery->epoch, "height",
        (json_int_t)recovery->height, "block", json_of_hex(recovery->block.b, sizeof(struct hash)),
        "state_root", json_of_hex(recovery->state_root.b, sizeof(struct hash)), "reason",
        (const char *)text.data, text.size, "validators", members_json(plan));

    if (has_cards(plan))
        (void)json_object_update_new(what, json_pack("{s:I, s:I}", "expires_at_ms",
                                                     (json_int_t)recovery_expires_at_ms(recovery),
                                                     "rules", (json_int_t)plan->proof.next.rules));
    return what;
}

static json_t *summary_json(const struct recovery_summary *summary)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:s}", "after_epoch",
                     (json_int_t)summary->after_epoch, "block_ms", (json_int_t)summary->block_ms,
                     "leases", (json_int_t)summary->leases, "capabilities",
                     (json_int_t)summary->capabilities, "namespaces",
                     (json_int_t)summary->namespaces, "left_out", summary->left_out);
}

json_t *recovery_plan_json(const struct recovery_plan *plan)
{
    json_t *json = json_pack(
        "{s:i, s:o, s:o, s:o*, s:o, s:I, s:o}", "version", has_cards(plan) ? RECOVERY_VERSION : 1,
        "chain_id", json_of_hex(plan->chain.b, sizeof(struct hash)), "recovery", what_json(plan),
        "summary", has_cards(plan) ? summary_json(&plan->summary) : nullptr, "t0",
        t0_json(&plan->t0), "t0_threshold", (json_int_t)plan->t0.threshold, "signatures",
        signatures_json(&plan->proof.recovery));

    MUST(json != nullptr);
    return json;
}

enum apm_err recovery_plan_write(const struct recovery_plan *plan, const char *path,
                                 struct command_error *ret_error)
{
    struct error_detail detail = {""};
    json_t *json = recovery_plan_json(plan);
    enum apm_err err = json_replace_file(path, json, 0644, &detail);

    json_decref(json);
    return err == APM_OK ? err : command_fail(ret_error, err, "%s", detail.text);
}

/* ---- reading ---- */

/* T0 holders see the card's address before they sign, so the named key has to vouch for it. */
static bool read_card(const json_t *json, const struct member *member, struct card *ret_card)
{
    struct error_detail ignored;

    return card_from_json(json, ret_card, &ignored) == APM_OK &&
           card_is_of_member(ret_card, member) && card_verify(ret_card);
}

static bool read_members(const json_t *rows, struct recovery_plan *plan)
{
    struct members *next = &plan->proof.next;

    if (json_array_size(rows) == 0 || json_array_size(rows) > VALIDATORS_MAX)
        return false;
    for (next->n = 0; next->n < json_array_size(rows); next->n++) {
        const json_t *row = json_array_get(rows, next->n);
        struct member *member = &next->list[next->n];
        char *id = plan->cards[next->n].id;
        if (!json_field_text(row, "id", id, ID_BYTES_MAX + 1) ||
            !json_field_hex(row, "key", sizeof(struct key), member->key.b) ||
            !json_field_hex(row, "instance", sizeof(struct hash), member->instance.b))
            return false;
        member->card = card_digest(span_of(id, strlen(id)));
        if (has_cards(plan) &&
            !read_card(json_object_get(row, "card"), member, &plan->cards[next->n]))
            return false;
    }
    return members_are_valid(next);
}

static bool read_t0(const json_t *json, struct t0_set *t0)
{
    const json_t *keys = json_object_get(json, "t0");
    uint64_t threshold;

    if (!json_field_u64(json, "t0_threshold", T0_KEYS_MAX, &threshold) || threshold == 0 ||
        json_array_size(keys) > T0_KEYS_MAX)
        return false;
    t0->threshold = (uint32_t)threshold;
    for (t0->n = 0; t0->n < json_array_size(keys); t0->n++)
        if (!json_hex(json_array_get(keys, t0->n), sizeof(struct key), t0->keys[t0->n].b))
            return false;
    return true;
}

/* It may be empty. */
static bool read_text(const json_t *object, const char *name, char *ret_text, size_t capacity)
{
    const json_t *value = json_object_get(object, name);

    ret_text[0] = 0;
    return json_is_string(value) &&
           (json_string_length(value) == 0 || json_field_text(object, name, ret_text, capacity));
}

static bool read_terms(const json_t *what, uint64_t version, struct recovery_plan *plan)
{
    struct recovery *recovery = &plan->proof.recovery;
    char reason[RECOVERY_REASON_MAX + 1];
    uint64_t expires_at_ms;

    if (!read_text(what, "reason", reason, sizeof(reason)))
        return false;
    if (version < RECOVERY_VERSION) {
        recovery->reason_size = (uint32_t)strlen(reason);
        memcpy(recovery->reason, reason, recovery->reason_size);
        return true;
    }
    if (strlen(reason) > RECOVERY_TEXT_MAX ||
        !json_field_u64(what, "expires_at_ms", EXPIRES_MAX_MS, &expires_at_ms) ||
        !json_field_u64(what, "rules", UINT32_MAX, &plan->proof.next.rules) || !has_cards(plan) ||
        expires_at_ms < 1000)
        return false;
    recovery_set_reason(recovery, expires_at_ms, span_of(reason, strlen(reason)));
    return true;
}

static bool read_what(const json_t *what, uint64_t version, struct recovery_plan *plan)
{
    struct recovery *recovery = &plan->proof.recovery;

    if (!json_field_u64(what, "epoch", INT64_MAX, &recovery->epoch) ||
        !json_field_u64(what, "height", INT64_MAX, &recovery->height) ||
        !json_field_hex(what, "block", sizeof(struct hash), recovery->block.b) ||
        !json_field_hex(what, "state_root", sizeof(struct hash), recovery->state_root.b) ||
        !read_terms(what, version, plan) ||
        !read_members(json_object_get(what, "validators"), plan))
        return false;
    recovery->set = members_digest(&plan->proof.next);
    return true;
}

static bool read_summary(const json_t *json, struct recovery_summary *summary)
{
    return json_field_u64(json, "after_epoch", INT64_MAX, &summary->after_epoch) &&
           json_field_u64(json, "block_ms", EXPIRES_MAX_MS, &summary->block_ms) &&
           json_field_u64(json, "leases", INT64_MAX, &summary->leases) &&
           json_field_u64(json, "capabilities", INT64_MAX, &summary->capabilities) &&
           json_field_u64(json, "namespaces", INT64_MAX, &summary->namespaces) &&
           read_text(json, "left_out", summary->left_out, sizeof(summary->left_out));
}

static bool read_plan(const json_t *json, struct recovery_plan *plan)
{
    uint64_t version;

    return json_field_u64(json, "version", RECOVERY_VERSION, &version) &&
           json_field_hex(json, "chain_id", sizeof(struct hash), plan->chain.b) &&
           read_t0(json, &plan->t0) &&
           read_what(json_object_get(json, "recovery"), version, plan) &&
           (!has_cards(plan) || read_summary(json_object_get(json, "summary"), &plan->summary));
}

static bool read_signatures(const json_t *rows, struct recovery_plan *plan)
{
    struct recovery *recovery = &plan->proof.recovery;
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_recovery(&plan->chain, recovery, statement);

    for (uint32_t i = 0; i < plan->t0.n; i++) {
        const json_t *row = json_array_get(rows, i);
        if (row == nullptr || json_is_null(row))
            continue;
        if (!json_hex(row, sizeof(struct sig), recovery->sigs[i].b) ||
            !sig_check_ed25519(&plan->t0.keys[i], span_of(statement, size), &recovery->sigs[i]))
            return false;
        recovery->signers |= UINT64_C(1) << i;
    }
    return true;
}

bool recovery_is_file(const char *path)
{
    struct error_detail ignored = {""};
    json_t *json = nullptr;

    if (json_input_file(path, RECOVERY_FILE_BYTES_MAX, 0, &json, &ignored) != APM_OK)
        return false;
    bool is_one = json_object_get(json, "recovery") != nullptr;
    json_decref(json);
    return is_one;
}

enum apm_err recovery_plan_read(const char *path, struct recovery_plan **ret_plan,
                                struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct recovery_plan *plan = mem_new(1, sizeof(*plan));
    json_t *json = nullptr;
    enum apm_err err = json_input_file(path, RECOVERY_FILE_BYTES_MAX, 0, &json, &detail);

    plan->proof.kind = EPOCH_PROOF_RECOVERY;
    if (err != APM_OK)
        (void)command_fail(ret_error, err, "%s", detail.text);
    if (err == APM_OK && !read_plan(json, plan))
        err = command_fail(
            ret_error, APM_ERR_BAD_INPUT,
            "%s: not a recovery, as `apm2 consensus recover --output FILE` writes it", path);
    if (err == APM_OK && !read_signatures(json_object_get(json, "signatures"), plan))
        err = command_fail(ret_error, APM_ERR_DENIED,
                           "%s: it was changed after somebody had signed it: make it again", path);
    json_decref(json);
    if (err == APM_OK)
        *ret_plan = plan;
    else
        free(plan);
    return err;
}
