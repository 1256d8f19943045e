#include "services/cli/governance/recovery.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/cli/line/key_file.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

#define RECOVERY_VERSION 1
#define RECOVERY_FILE_BYTES_MAX (128u * KIB)

static bool check_signature(const struct key *key, struct span statement, const struct sig *sig)
{
    return crypto_sign_verify_detached(sig->b, statement.data, statement.size, key->b) == 0;
}

/* ---- as JSON ---- */

static json_t *members_json(const struct recovery_plan *plan)
{
    json_t *rows = json_array();

    for (uint32_t i = 0; i < plan->proof.next.n; i++) {
        const struct member *member = &plan->proof.next.list[i];
        json_array_append_new(rows,
                              json_pack("{s:s, s:o, s:o}", "id", plan->ids[i], "key",
                                        json_of_hex(member->key.b, sizeof(struct key)), "instance",
                                        json_of_hex(member->instance.b, sizeof(struct hash))));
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

static json_t *to_json(const struct recovery_plan *plan)
{
    const struct recovery *recovery = &plan->proof.recovery;
    json_t *what = json_pack(
        "{s:I, s:I, s:o, s:o, s:s#, s:o}", "epoch", (json_int_t)recovery->epoch, "height",
        (json_int_t)recovery->height, "block", json_of_hex(recovery->block.b, sizeof(struct hash)),
        "state_root", json_of_hex(recovery->state_root.b, sizeof(struct hash)), "reason",
        recovery->reason, (int)recovery->reason_size, "validators", members_json(plan));
    json_t *json = json_pack(
        "{s:i, s:o, s:o, s:o, s:I, s:o}", "version", RECOVERY_VERSION, "chain_id",
        json_of_hex(plan->chain.b, sizeof(struct hash)), "recovery", what, "t0", t0_json(&plan->t0),
        "t0_threshold", (json_int_t)plan->t0.threshold, "signatures", signatures_json(recovery));

    MUST(json != NULL);
    return json;
}

static bool read_members(const json_t *rows, struct recovery_plan *plan)
{
    struct members *next = &plan->proof.next;

    if (json_array_size(rows) == 0 || json_array_size(rows) > VALIDATORS_MAX)
        return false;
    for (next->n = 0; next->n < json_array_size(rows); next->n++) {
        const json_t *row = json_array_get(rows, next->n);
        struct member *member = &next->list[next->n];
        char *id = plan->ids[next->n];
        if (!json_field_text(row, "id", id, ID_BYTES_MAX + 1) ||
            !json_field_hex(row, "key", sizeof(struct key), member->key.b) ||
            !json_field_hex(row, "instance", sizeof(struct hash), member->instance.b))
            return false;
        member->card = card_digest(span_of(id, strlen(id)));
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

static bool read_what(const json_t *what, struct recovery_plan *plan)
{
    struct recovery *recovery = &plan->proof.recovery;
    char reason[RECOVERY_REASON_MAX + 1];

    if (!json_field_u64(what, "epoch", INT64_MAX, &recovery->epoch) ||
        !json_field_u64(what, "height", INT64_MAX, &recovery->height) ||
        !json_field_hex(what, "block", sizeof(struct hash), recovery->block.b) ||
        !json_field_hex(what, "state_root", sizeof(struct hash), recovery->state_root.b) ||
        !json_field_text(what, "reason", reason, sizeof(reason)) ||
        !read_members(json_object_get(what, "validators"), plan))
        return false;
    recovery->reason_size = (uint32_t)strlen(reason);
    memcpy(recovery->reason, reason, recovery->reason_size);
    recovery->set = members_digest(&plan->proof.next);
    return true;
}

static bool read_signatures(const json_t *rows, struct recovery_plan *plan)
{
    struct recovery *recovery = &plan->proof.recovery;
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_recovery(&plan->chain, recovery, statement);

    for (uint32_t i = 0; i < plan->t0.n; i++) {
        const json_t *row = json_array_get(rows, i);
        if (row == NULL || json_is_null(row))
            continue;
        if (!json_hex(row, sizeof(struct sig), recovery->sigs[i].b) ||
            !check_signature(&plan->t0.keys[i], span_of(statement, size), &recovery->sigs[i]))
            return false;
        recovery->signers |= UINT64_C(1) << i;
    }
    return true;
}

bool recovery_is_file(const char *path)
{
    struct error_detail ignored = {""};
    json_t *json = NULL;

    if (json_read_file(path, RECOVERY_FILE_BYTES_MAX, &json, &ignored) != APM_OK)
        return false;
    bool is_one = json_object_get(json, "recovery") != NULL;
    json_decref(json);
    return is_one;
}

enum apm_err recovery_read(const char *path, struct recovery_plan **ret_plan,
                           struct error_detail *ret_detail)
{
    struct recovery_plan *plan = mem_new(1, sizeof(*plan));
    json_t *json = NULL;
    uint64_t version;
    enum apm_err err = json_read_file(path, RECOVERY_FILE_BYTES_MAX, &json, ret_detail);

    plan->proof.kind = EPOCH_PROOF_RECOVERY;
    if (err == APM_OK &&
        (!json_field_u64(json, "version", RECOVERY_VERSION, &version) ||
         !json_field_hex(json, "chain_id", sizeof(struct hash), plan->chain.b) ||
         !read_t0(json, &plan->t0) || !read_what(json_object_get(json, "recovery"), plan)))
        err = explain(ret_detail, APM_ERR_BAD_INPUT,
                      "%s: not a recovery, as `apm2 consensus recover --output FILE` writes it",
                      path);
    if (err == APM_OK && !read_signatures(json_object_get(json, "signatures"), plan))
        err = explain(ret_detail, APM_ERR_DENIED,
                      "%s: it was changed after somebody had signed it: make it again", path);
    json_decref(json);
    if (err == APM_OK)
        *ret_plan = plan;
    else
        free(plan);
    return err;
}

enum apm_err recovery_write(const struct recovery_plan *plan, const char *path,
                            struct error_detail *ret_detail)
{
    json_t *json = to_json(plan);
    enum apm_err err = json_replace_file(path, json, 0644, ret_detail);

    json_decref(json);
    return err;
}

/* ---- signatures ---- */

enum apm_err recovery_sign(struct recovery_plan *plan, const struct sign_pair *pair,
                           struct error_detail *ret_detail)
{
    struct recovery *recovery = &plan->proof.recovery;
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_recovery(&plan->chain, recovery, statement);
    uint32_t i = 0;

    while (i < plan->t0.n && !key_eq(&plan->t0.keys[i], &pair->public_key))
        i++;
    if (i == plan->t0.n)
        return explain(ret_detail, APM_ERR_DENIED, "not a T0 key of this cluster");
    (void)crypto_sign_detached(recovery->sigs[i].b, NULL, statement, size, pair->secret);
    recovery->signers |= UINT64_C(1) << i;
    return APM_OK;
}

static enum apm_err sign_with(const char *file, struct recovery_plan *plan,
                              struct command_error *error)
{
    struct error_detail detail = {""};
    struct sign_pair pair;
    enum apm_err err = key_file_read(file, &pair, &detail);

    if (err == APM_OK) {
        err = recovery_sign(plan, &pair, &detail);
        sign_pair_wipe(&pair);
    }
    return err == APM_OK ? err : command_fail(error, err, "%s: %s", file, detail.text);
}

enum apm_err recovery_check_args(const struct invocation *invocation,
                                 struct command_error *ret_error)
{
    if (invocation->n_args > 0 && !has_option(invocation, OPTION_approve_with))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s: unexpected; T0 keys follow --approve-with", invocation->args[0]);
    return APM_OK;
}

enum apm_err recovery_approve_with(const struct invocation *invocation, struct recovery_plan *plan,
                                   struct command_error *ret_error)
{
    enum apm_err err = recovery_check_args(invocation, ret_error);

    for (uint32_t i = 0; i < invocation->n_repeats && err == APM_OK; i++)
        if (invocation->repeats[i].option == OPTION_approve_with)
            err = sign_with(invocation->repeats[i].value, plan, ret_error);
    for (uint32_t i = 0; i < invocation->n_args && err == APM_OK; i++)
        err = sign_with(invocation->args[i], plan, ret_error);
    return err;
}

uint32_t recovery_signatures(const struct recovery_plan *plan)
{
    return (uint32_t)__builtin_popcountll(plan->proof.recovery.signers);
}

/* ---- for people ---- */

static void name_all(const struct recovery_plan *plan, char *text, size_t capacity)
{
    size_t size = 0;

    text[0] = 0;
    for (uint32_t i = 0; i < plan->proof.next.n && size < capacity; i++) {
        int n = snprintf(text + size, capacity - size, "%s%s", i > 0 ? ", " : "", plan->ids[i]);
        size += n > 0 ? (size_t)n : 0;
    }
}

void recovery_report(const struct invocation *invocation, const struct recovery_plan *plan,
                     const char *file)
{
    const struct recovery *recovery = &plan->proof.recovery;
    uint32_t n = recovery_signatures(plan);
    char names[1024];

    if (say_is_json(invocation)) {
        json_t *json = to_json(plan);
        (void)json_object_set_new(json, "is_approved", json_boolean(n >= plan->t0.threshold));
        output_json(json);
        json_decref(json);
        return;
    }
    name_all(plan, names, sizeof(names));
    print_field("chain id", "%s", hash_to_text(&plan->chain).text);
    print_wrapped("change", "T0 recovers the cluster, because its quorum is lost for good");
    print_field("goes on from", "height %llu, block %s", (unsigned long long)recovery->height,
                hash_to_text(&recovery->block).text);
    print_wrapped("validators", names);
    print_wrapped("reason", recovery->reason);
    print_field("approvals", "%u of %u T0 keys", n, plan->t0.threshold);
    if (n < plan->t0.threshold)
        (void)printf("next, where a T0 key is:\n    apm2 governance sign %s --key PEM\n", file);
    (void)printf("%s on the host of one of these validators:\n    apm2 governance submit %s\n",
                 n < plan->t0.threshold ? "then," : "next,", file);
}

int recovery_show_file(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct recovery_plan *plan = NULL;
    enum apm_err err = recovery_read(path, &plan, &detail);

    if (err != APM_OK) {
        (void)command_fail(&error, err, "%s", detail.text);
        return say_error(invocation, &error);
    }
    recovery_report(invocation, plan, path);
    free(plan);
    return 0;
}

int recovery_sign_file(const struct invocation *invocation, const char *path)
{
    const char *key_file = invocation->option[OPTION_key];
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct recovery_plan *plan = NULL;
    struct sign_pair pair;

    enum apm_err err = recovery_read(path, &plan, &detail);
    if (err == APM_OK)
        err = key_file_read(key_file, &pair, &detail);
    if (err == APM_OK) {
        err = recovery_sign(plan, &pair, &detail);
        sign_pair_wipe(&pair);
    }
    if (err == APM_OK)
        err = recovery_write(plan, path, &detail);
    if (err == APM_OK)
        recovery_report(invocation, plan, path);
    else
        (void)command_fail(&error, err, "%s", detail.text);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
