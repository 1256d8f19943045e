#include "services/cli/ops/cluster/reading.h"

#include <stdlib.h>

#include "common/platform/keys/keyfile.h"
#include "common/platform/keys/passphrase.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/session_key.h"
#include "services/cli/ops/keys/key_file.h"
#include "services/cli/ops/keys/key_source.h"

constexpr unsigned READ_TIMEOUT_MS = 5000;
constexpr unsigned PROGRESS_MS = 500;

#define NOT_CONFIRMED "not confirmed, this is the word of one node: %s"
#define NO_QUORUM "the validators reach no quorum"
#define NO_KEY "the other validators answer only to an actor's key that may read this (--key)"

static bool is_strict(const struct reading *reading)
{
    return reading->target->needs_confirmation;
}

/* A command whose key is named shows what that key may read, and not what the host's operator may.
 */
static bool is_for_named_key(const struct reading *reading)
{
    const char *variable = getenv("APM2_KEY");

    return reading->is_shown && (reading->target->key != nullptr || key_source_has_variable() ||
                                 (variable != nullptr && variable[0] != 0));
}

static enum apm_err ask_one_node(struct reading *reading, json_t **ret_page,
                                 struct command_error *error)
{
    struct target asked = *reading->target;

    asked.asks_as_actor =
        reading->is_shown && reading->request.service == nullptr && asked.key != nullptr;
    *error = (struct command_error){0};
    enum apm_err err = ask_page(&asked, &reading->request, &reading->at, ret_page, error);
    if (err == APM_OK && reading->request.service == nullptr)
        (void)json_object_set_new(*ret_page, "confirmed", json_false());
    return err;
}

static enum apm_err ask_own_node(struct reading *reading, const char *shortfall, json_t **ret_page,
                                 struct command_error *error)
{
    reading->shortfall = shortfall;
    return ask_one_node(reading, ret_page, error);
}

static enum apm_err take_page(struct reading *reading, json_t **ret_page,
                              struct command_error *error)
{
    bool is_last;
    char *text = apm2_call_next_page(reading->call, &is_last);
    json_t *page = json_loads(text, JSON_ALLOW_NUL, nullptr);

    free(text);
    if (!is_last)
        (void)json_object_set_new(page, "next", json_true());
    *error = (struct command_error){0};
    return ask_take("the validators", APM_OK, page, ret_page, error);
}

/* ---- confirming ---- */

static void await(const struct reading *reading, struct apm2_read_state *ret_state)
{
    bool has_shown = false;

    while (!apm2_call_wait(reading->call, PROGRESS_MS)) {
        apm2_call_read_state(reading->call, ret_state);
        if (ret_state->n_rows == 0 || !tell_is_watched())
            continue;
        tell_progress("%llu %s confirmed so far", (unsigned long long)ret_state->n_rows,
                      reading->request.verb);
        has_shown = true;
    }
    if (has_shown)
        tell_progress("%s", "");
    apm2_call_read_state(reading->call, ret_state);
}

/* If it fails, the error says why, and the call is closed. */
static enum apm2_read_end confirm(struct reading *reading, uint64_t timeout_ms,
                                  struct command_error *error)
{
    const json_t *args = reading->request.args;
    char *text = args != nullptr ? json_dumps(args, JSON_COMPACT) : nullptr;
    const struct apm2_question question = {reading->request.verb, text, timeout_ms};
    struct apm2_read_state state = {.end = APM2_READ_OPEN};
    struct apm2_error_detail why;

    *error = (struct command_error){0};
    if (apm2_call_confirm(reading->session->library, &question, &reading->call, &why))
        await(reading, &state);
    free(text);
    if (reading->call != nullptr && apm2_call_result(reading->call, &why))
        return APM2_READ_CONFIRMED;

    json_t *refusal = state.refusal != nullptr ? json_loads(state.refusal, 0, nullptr) : nullptr;
    enum apm_err err = admin_err_named(log_text(why.error));
    (void)command_fail(error, err, "%s", why.text);
    if (json_text(refusal, "hint")[0] != 0)
        command_hint(error, "%-s", json_text(refusal, "hint"));
    else if (state.end != APM2_READ_CONFIRMED && err != APM_ERR_BUSY)
        command_hint(error, "to see what one node says, add %-s",
                     err == APM_ERR_NOT_CURRENT ? "--stale" : "--trust-node");
    json_decref(refusal);
    apm2_call_close(&reading->call);
    return state.end;
}

static bool is_unanswered(enum apm2_read_end end)
{
    return end == APM2_READ_UNREACHABLE || end == APM2_READ_NOT_CURRENT;
}

/* A node answers these from its memory, and its operator needs them in an outage. */
static bool needs_no_quorum(const struct reading *reading)
{
    return strcmp(reading->request.verb, "namespaces") == 0 ||
           strcmp(reading->request.verb, "parameters") == 0;
}

/* This host's node says best what is wrong. If it answers after all, the cluster may just have come
 * back, and its word must not take the place of a confirmation. */
static enum apm_err read_unanswered(struct reading *reading, uint64_t timeout_ms, json_t **ret_page,
                                    struct command_error *error)
{
    json_t *page = nullptr;

    if (ask_one_node(reading, &page, error) != APM_OK)
        return error->err;
    if (is_unanswered(confirm(reading, timeout_ms, error)) && needs_no_quorum(reading)) {
        reading->shortfall = NO_QUORUM;
        *error = (struct command_error){0};
        *ret_page = page;
        return APM_OK;
    }
    json_decref(page);
    return reading->call != nullptr ? take_page(reading, ret_page, error) : error->err;
}

/* The library has told what it saw of each node on another host. As when they are asked one by one,
 * the last node's silence decides the exit code. */
static enum apm_err end_unanswered(const struct reading *reading, const struct cluster *cluster,
                                   struct command_error *error)
{
    if (error->err == APM_ERR_TIMED_OUT ||
        (error->err == APM_ERR_NOT_CURRENT &&
         !apm2_session_is_connected(reading->session->library,
                                    cluster->nodes[cluster->n - 1].name)))
        error->err = APM_ERR_UNREACHABLE;
    if (error->err == APM_ERR_UNREACHABLE)
        command_hint(error, ASK_UNREACHABLE_HINT);
    return error->err;
}

static enum apm_err read_confirmed(struct reading *reading, const struct cluster *cluster,
                                   json_t **ret_page, struct command_error *error)
{
    bool is_node_here = cluster->nodes[0].run_dir[0] != 0;
    uint64_t timeout_ms = target_timeout(reading->target, READ_TIMEOUT_MS);

    enum apm2_read_end end = confirm(reading, timeout_ms, error);
    if (reading->call != nullptr)
        return take_page(reading, ret_page, error);
    if (!is_node_here)
        return is_unanswered(end) ? end_unanswered(reading, cluster, error) : error->err;
    if (is_strict(reading))
        return error->err;
    if (is_unanswered(end))
        return read_unanswered(reading, timeout_ms, ret_page, error);
    if (error->err == APM_ERR_DENIED && !is_for_named_key(reading))
        return ask_own_node(reading, NO_KEY, ret_page, error);
    if (error->err == APM_ERR_DENIED)
        command_note_denied_read(error);
    return error->err;
}

/* A node on this host answers without a key, so nobody has to type a passphrase for a read. */
static bool has_key(const struct reading *reading, const struct cluster *cluster, bool is_node_here)
{
    const char *path = cluster->actor_key;

    if (path[0] == 0)
        return false;
    return !is_node_here || is_strict(reading) || passphrase_is_given() ||
           session_key_is_kept(cluster) || key_file_protection(path) != KEYFILE_ENCRYPTED;
}

static enum apm_err begin(struct reading *reading, json_t **ret_page, struct command_error *error)
{
    bool wants_one = false;
    struct cluster cluster;

    if (session_wants_one_node(reading->target, &wants_one, error) != APM_OK)
        return error->err;
    if (wants_one || reading->request.service != nullptr)
        return ask_one_node(reading, ret_page, error);
    if (cluster_open(reading->target, &cluster, error) != APM_OK)
        return error->err;

    bool is_node_here = cluster.nodes[0].run_dir[0] != 0;
    if (!has_key(reading, &cluster, is_node_here)) {
        (void)command_fail(error, APM_ERR_DENIED, "--confirmed: " NO_KEY);
        return is_strict(reading) ? error->err : ask_own_node(reading, NO_KEY, ret_page, error);
    }
    /* A key's list lacks the namespaces of others, without being refused. */
    if (is_node_here && strcmp(reading->request.verb, "namespaces") == 0 && !is_strict(reading) &&
        !is_for_named_key(reading))
        return ask_own_node(reading, NO_KEY, ret_page, error);
    if (session_open(reading->target, nullptr, &reading->session, error) == APM_OK)
        return read_confirmed(reading, &cluster, ret_page, error);
    return is_node_here && !is_strict(reading) && !is_for_named_key(reading)
               ? ask_own_node(reading, NO_KEY, ret_page, error)
               : error->err;
}

enum apm_err reading_next(struct reading *reading, json_t **ret_page,
                          struct command_error *ret_error)
{
    bool has_begun = reading->has_begun;

    reading->has_begun = true;
    if (!has_begun)
        return begin(reading, ret_page, ret_error);
    return reading->call != nullptr ? take_page(reading, ret_page, ret_error)
                                    : ask_one_node(reading, ret_page, ret_error);
}

void reading_end(struct reading *reading, struct command_error *error)
{
    apm2_call_close(&reading->call);
    if (reading->shortfall == nullptr || error == nullptr)
        return;
    if (error->err == APM_OK)
        tell_warning("note: " NOT_CONFIRMED, reading->shortfall);
    if (error->err != APM_ERR_NOT_FOUND)
        return;
    tell_note("note: " NOT_CONFIRMED, reading->shortfall);
    if (error->hint[0] == 0)
        command_hint(error, NOT_CONFIRMED, reading->shortfall);
}

json_t *read_answer(const struct target *target, const char *verb, json_t *args,
                    struct command_error *error)
{
    struct reading reading = {.target = target, .request = {nullptr, verb, args}};
    json_t *answer = nullptr;

    const enum apm_err err =
        reading_next(&reading, &answer, error != nullptr ? error : &(struct command_error){0});
    reading_end(&reading, nullptr);
    json_decref(args);
    return err == APM_OK ? answer : nullptr;
}

json_t *read_row(const struct target *target, const char *verb, json_t *args,
                 struct command_error *error)
{
    json_t *answer = read_answer(target, verb, args, error);
    json_t *row = json_incref(json_array_get(json_object_get(answer, verb), 0));

    json_decref(answer);
    return row;
}

json_t *read_rows(const struct target *target, const char *verb, json_t *args,
                  struct command_error *error)
{
    struct reading reading = {.target = target, .request = {nullptr, verb, args}};
    struct command_error ignored = {0};
    json_t *rows = json_array(), *page = nullptr;

    for (bool has_more = true;
         has_more &&
         reading_next(&reading, &page, error != nullptr ? error : &ignored) == APM_OK;) {
        (void)json_array_extend(rows, json_object_get(page, verb));
        has_more = json_object_set(args, "cursor", json_object_get(page, "next")) == 0;
        json_decref(page);
    }
    reading_end(&reading, nullptr);
    json_decref(args);
    return rows;
}
