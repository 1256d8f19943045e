#include "services/cli/ops/submit/key_rights.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/ops/submit/rejected_write.h"

/* Validators remember fewer former keys of one actor. */
constexpr unsigned ROTATIONS_MAX = 256;

struct revoker {
    const struct submitter *submitter;
    bool releases_leases;
};

/* ---- finding ---- */

/* Follows the key's rotations, and returns how many live capabilities it has. */
static uint64_t count_capabilities(struct revoker revoker, struct key *key,
                                   struct command_error *error)
{
    uint64_t n = 0;
    bool is_rotated = true;

    for (uint32_t i = 0; i < ROTATIONS_MAX && is_rotated && error->err == APM_OK; i++) {
        json_t *row =
            read_row(&revoker.submitter->target, "actors",
                     json_pack("{s:o}", "key", json_of_hex(key->b, sizeof(key->b))), error);
        n = json_u64(row, "capabilities");
        is_rotated = json_field_hex(row, "successor", sizeof(key->b), key->b);
        json_decref(row);
    }
    return n;
}

/* What the revoker may not read, it cannot revoke. The count of capabilities still shows it. */
static void pass_over_denial(struct command_error *error)
{
    if (error->err == APM_ERR_DENIED)
        *error = (struct command_error){0};
}

/* A new object whose members are named as the namespaces. */
static json_t *list_spaces(struct revoker revoker, const char *space, struct command_error *error)
{
    json_t *spaces = json_pack("{s:n}", space);
    json_t *rows = read_rows(&revoker.submitter->target, "namespaces", json_object(), error);

    pass_over_denial(error);
    for (size_t i = 0; i < json_array_size(rows); i++)
        json_set(spaces, json_text(json_array_get(rows, i), "name"), json_null());
    json_decref(rows);
    return spaces;
}

static bool needs_revoking(struct revoker revoker, const json_t *row, const struct key *key)
{
    struct key subject;

    return json_field_hex(row, "subject", sizeof(subject.b), subject.b) && key_eq(&subject, key) &&
           (strcmp(json_text(row, "state"), "revoked") != 0 ||
            (revoker.releases_leases && json_u64(row, "leases") > 0));
}

static void find_in(struct revoker revoker, const char *space, struct key_holdings *holdings,
                    struct command_error *error)
{
    json_t *rows = read_rows(&revoker.submitter->target, "capabilities",
                             json_pack("{s:s}", "namespace", space), error);

    pass_over_denial(error);
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (needs_revoking(revoker, json_array_get(rows, i), &holdings->key))
            (void)json_array_append_new(holdings->revocable,
                                        json_pack("{s:s, s:s}", "namespace", space, "id",
                                                  json_text(json_array_get(rows, i), "id")));
    json_decref(rows);
}

enum apm_err key_rights_find(const struct submitter *submitter, const char *space,
                             struct key_holdings *holdings, struct command_error *ret_error)
{
    const struct revoker revoker = {submitter, holdings->releases_leases};
    const uint64_t n = count_capabilities(revoker, &holdings->key, ret_error);

    holdings->revocable = json_array();
    if (ret_error->err != APM_OK || (n == 0 && !holdings->releases_leases))
        return ret_error->err;
    json_t *spaces = list_spaces(revoker, space, ret_error);
    for (void *at = json_object_iter(spaces); at != nullptr && ret_error->err == APM_OK;
         at = json_object_iter_next(spaces, at))
        find_in(revoker, json_object_iter_key(at), holdings, ret_error);
    json_decref(spaces);
    return ret_error->err;
}

/* ---- revoking ---- */

bool key_rights_were_ended(const struct batch *batch)
{
    return batch_has_outcome(batch, OUTCOME_CAPABILITY_NOT_FOUND) ||
           batch_has_outcome(batch, OUTCOME_CAPABILITY_REVOKED) ||
           batch_has_outcome(batch, OUTCOME_CAPABILITY_EXPIRED);
}

/* True: this has ended it. If it may still be in force, `causes` gets a line. */
static bool revoke_one(struct revoker revoker, const json_t *held, json_t *causes,
                       struct command_error *error)
{
    const char *space = json_text(held, "namespace"), *id = json_text(held, "id");
    struct batches batches = {mem_new(1, sizeof(struct batch)), 1};
    const struct batch *batch = batches.list;
    json_t *payload = json_pack("{s:s}", "capability_id", id);

    if (revoker.releases_leases)
        json_set_u64(payload, "release_leases", 1);
    const enum apm_err err =
        submit_events(revoker.submitter,
                      json_pack("[{s:s, s:s, s:o}]", "type", "CapabilityRevoked", "namespace",
                                space, "payload", payload),
                      batches.list, error);
    const bool is_done = err == APM_OK && batch->state == BATCH_FINAL && batch->codes[0] == 0;
    if (err == APM_OK && !is_done && !key_rights_were_ended(batch))
        (void)json_array_append_new(causes,
                                    json_sprintf("%s in %s: %s", id, space, batch_cause(batch)));
    batches_release(&batches);
    return is_done;
}

/* Takes the causes. */
static void fail_with_rest(const struct key *key, uint64_t n_left, json_t *causes,
                           struct command_error *error)
{
    const size_t n_named = json_array_size(causes);
    char text[ACTOR_KEY_TEXT];

    actor_key_text(key, text);
    if (n_left > n_named)
        (void)json_array_append_new(causes, json_sprintf("%llu that your key may not see",
                                                         (unsigned long long)n_left - n_named));
    (void)command_fail(error, APM_ERR_REJECTED,
                       "the key %.12s can still act and vote, because some of its capabilities "
                       "are not revoked",
                       text);
    command_hint(error,
                 "have their grantors run `apm2 capability revoke --actor %s`, or take the key out "
                 "of the consortium's file; then repeat this command",
                 text);
    error->causes = causes;
}

enum apm_err key_rights_end(const struct submitter *submitter, struct key_holdings *holdings,
                            struct command_error *ret_error)
{
    const struct revoker revoker = {submitter, holdings->releases_leases};
    json_t *causes = json_array();

    for (size_t i = 0; i < json_array_size(holdings->revocable) && ret_error->err == APM_OK;) {
        if (revoke_one(revoker, json_array_get(holdings->revocable, i), causes, ret_error))
            i++;
        else
            (void)json_array_remove(holdings->revocable, i);
    }
    const uint64_t n_left = count_capabilities(revoker, &holdings->key, ret_error);
    if (ret_error->err == APM_OK && (n_left > 0 || json_array_size(causes) > 0))
        fail_with_rest(&holdings->key, n_left, causes, ret_error);
    else
        json_decref(causes);
    return ret_error->err;
}
