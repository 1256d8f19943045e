/* Moves an etcd's data into a caller. etcd itself is only read. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/governance/limit.h"
#include "common/pure/governance/rules.h"
#include "common/pure/governance/parameter.h"
#include "services/cli/etcd/import_copy.h"
#include "services/cli/gateway/caller_folder.h"
#include "services/cli/governance/decide.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/submit/submitter.h"

#define MARGIN_MS 60000u
#define ASK_TIMEOUT_MS 30000u

struct import {
    const struct invocation *invocation;
    struct caller_file caller;
    struct apm2_key *key;
    struct cluster cluster;
    struct import_source source;
    struct import_copy copy;
    uint64_t revision; /* ours */
    bool needs_raise;
};

/* ---- before anything is written ---- */

static enum apm_err open_caller(struct import *import, struct command_error *error)
{
    const struct invocation *invocation = import->invocation;
    struct read_session *reading = &import->copy.reading;
    struct apm2_error_detail why;
    struct caller_folder folder;

    if (caller_folder_find(invocation, &folder, error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &import->caller, error) !=
            APM_OK ||
        caller_folder_read_key(&folder, import->caller.name, &import->key, error) != APM_OK ||
        cluster_open(invocation, &import->cluster, error) != APM_OK ||
        read_session_open(invocation, &import->cluster, import->key, reading, error) != APM_OK)
        return error->err;
    return apm2_session_set_namespace(reading->session, import->caller.space, &why)
               ? APM_OK
               : command_fail_detail(error, &why);
}

/* A caller without a prefix also sees the objects of all others. */
static void hint_to_empty(const struct import *import, struct command_error *error)
{
    if (import->caller.prefix[0] == 0) {
        command_hint(error, "import into a new caller: apm2 gateway add NAME");
        return;
    }
    command_hint(error,
                 "import into a new caller, or empty this one: apm2 object delete --namespace %s "
                 "--prefix '%s'",
                 import->caller.space, import->caller.prefix);
}

static enum apm_err check_empty(struct import *import, struct command_error *error)
{
    const struct apm2_selection all = {
        .size = sizeof(all), .prefix = import->caller.prefix, .only_counts = true};
    struct apm2_objects *found = NULL;
    struct apm2_error_detail why;

    if (!apm2_objects_list(import->copy.reading.session, &all, &found, &why))
        return command_fail_detail(error, &why);
    import->revision = found->revision;
    if (found->count > 0) {
        (void)command_fail(error, APM_ERR_REJECTED, "the caller %s has %llu objects already",
                           import->caller.name, (unsigned long long)found->count);
        hint_to_empty(import, error);
    }
    apm2_objects_free(&found);
    return error->err;
}

static uint64_t number_in(const json_t *answer, const char *part, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json_object_get(answer, part), name));
}

/* A caller may use as much of a table as it leaves free. */
static void check_limit(const json_t *answer, const char *name, uint64_t n_needed,
                        struct command_error *error)
{
    unsigned long long least = number_in(answer, "used", name) + 2 * n_needed;

    if (least <= number_in(answer, "parameters", name))
        return;
    (void)command_fail(error, APM_ERR_REJECTED,
                       "the cluster has too little room: %s has to be at least %llu", name, least);
    command_hint(error, "apm2 governance set-parameter %s=%llu", name, 2 * least);
}

/* Consumes `args`. NULL: it has failed. */
static json_t *ask(const struct import *import, const char *verb, json_t *args,
                   struct command_error *error)
{
    char *question = json_dumps(args, JSON_COMPACT), *text = NULL;
    struct apm2_error_detail why;

    if (!apm2_session_ask(import->copy.reading.session,
                          &(struct apm2_question){verb, question, ASK_TIMEOUT_MS}, &text, &why))
        (void)command_fail_detail(error, &why);
    json_t *answer = text != NULL ? json_loads(text, 0, NULL) : NULL;
    json_decref(args);
    free(question);
    free(text);
    return answer;
}

static bool has_right(const json_t *capability, const char *name)
{
    return rights_text_covers(log_text(json_text(capability, "rights")), log_text(name));
}

static enum apm_err check_capability(const struct import *import, struct command_error *error)
{
    const struct import_snapshot *snapshot = &import->copy.snapshot;
    const struct caller_file *caller = &import->caller;
    json_t *answer =
        ask(import, "capabilities",
            json_pack("{s:s, s:s}", "namespace", caller->space, "id", caller->capability), error);
    const json_t *row = json_array_get(json_object_get(answer, "capabilities"), 0);
    const uint64_t for_cells = (snapshot->n_cells + 1) / OBJECT_CELLS_PER_LEASE + 1;
    const unsigned long long quota = json_u64(row, "leases_max"),
                             least =
                                 snapshot->n_leases > for_cells ? snapshot->n_leases : for_cells;

    if (answer == NULL)
        return error->err;
    if (!has_right(row, "object/write") ||
        (snapshot->n_leases > 0 &&
         !(has_right(row, "lease/issue") && has_right(row, "lease/renew")))) {
        (void)command_fail(error, APM_ERR_DENIED, "the caller %s may not write objects and leases",
                           caller->name);
        command_hint(error, "import into a caller with the default rights: apm2 gateway add NAME");
    } else if (quota != 0 && quota < least) {
        (void)command_fail(error, APM_ERR_REJECTED,
                           "the import needs --leases-max %llu, which also limits objects, and the "
                           "caller %s has %llu",
                           least, caller->name, quota);
        command_hint(error, "import into a new caller: apm2 gateway add NAME --leases-max %llu",
                     2 * least);
    }
    json_decref(answer);
    return error->err;
}

static enum apm_err check_room(const struct import *import, struct command_error *error)
{
    const struct import_snapshot *snapshot = &import->copy.snapshot;
    json_t *answer = ask(import, "parameters", NULL, error);

    if (answer == NULL)
        return error->err;
    check_limit(answer, "leases_max", snapshot->n_leases, error);
    check_limit(answer, "objects_max", snapshot->n_keys + 1, error);
    check_limit(answer, "object_cells_max", snapshot->n_cells + 2, error);
    if (number_in(answer, "parameters", "rules_version") < RULES_TRANSACTIONS) {
        (void)command_fail(error, APM_ERR_REJECTED, "an import needs version %u of the rules",
                           RULES_TRANSACTIONS);
        command_hint(error, "apm2 governance set-parameter rules_version=%u", RULES_TRANSACTIONS);
    }
    json_decref(answer);
    return error->err;
}

/* ---- the import ---- */

/* Its report goes to stderr, so that stdout has only ours. */
static int propose_raise(const struct invocation *invocation)
{
    struct invocation plain = *invocation;
    int out = dup(STDOUT_FILENO);

    plain.option[OPTION_ttl] = plain.option[OPTION_json] = NULL;
    (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    int code = decide_parameter(&plain, PARAMETER_RAISE_REVISIONS);
    (void)fflush(stdout);
    (void)dup2(out, STDOUT_FILENO);
    (void)close(out);
    return code;
}

/* A raise shows only in the next block, which an empty transaction brings about. */
static enum apm_err raise_revisions(struct import *import, struct command_error *error)
{
    const struct apm2_transaction nothing = {.size = sizeof(nothing)};
    struct apm2_error_detail why;

    if (has_option(import->invocation, OPTION_approve_with))
        (void)propose_raise(import->invocation);
    if (!apm2_objects_change(import->copy.reading.session, &nothing, &import->revision, &why))
        return command_fail_detail(error, &why);
    if (import->revision >= import->copy.snapshot.revision)
        return APM_OK;
    (void)command_fail(
        error, APM_ERR_REJECTED,
        "etcd is at revision %llu and this cluster at %llu; clients fail when revisions go back",
        (unsigned long long)import->copy.snapshot.revision, (unsigned long long)import->revision);
    command_hint(error, "add --approve-with and the T0 keys, or have T0 approve `apm2 governance "
                        "set-parameter " PARAMETER_RAISE_REVISIONS "` first");
    return error->err;
}

static enum apm_err check_source(const struct import *import, struct command_error *error)
{
    struct import_snapshot now = {0};
    const char *changed = NULL;

    if (import_snapshot_read(&import->source, import->caller.prefix, &now, error) == APM_OK)
        changed = import_snapshot_find_change(&import->copy.snapshot, &now);
    if (changed != NULL)
        (void)command_fail(
            error, APM_ERR_REJECTED,
            "the key %.200s has changed in etcd during the import; stop all its clients first",
            changed + strlen(import->caller.prefix));
    import_snapshot_release(&now);
    return error->err;
}

static void carry_out(struct import *import, struct command_error *error)
{
    struct import_copy *copy = &import->copy;

    if (import->needs_raise && raise_revisions(import, error) != APM_OK)
        return;
    if (import_copy_leases(copy, error) != APM_OK || import_copy_keys(copy, error) != APM_OK ||
        import_copy_leases(copy, error) != APM_OK || check_source(import, error) != APM_OK ||
        import_copy_verify(copy, &import->revision, error) != APM_OK ||
        import_copy_leases(copy, error) != APM_OK)
        hint_to_empty(import, error);
}

static void report(const struct import *import, bool is_dry)
{
    const struct import_snapshot *snapshot = &import->copy.snapshot;

    if (say_is_json(import->invocation)) {
        json_t *json = json_pack(
            "{s:b, s:I, s:I, s:I, s:I, s:I, s:b}", "dry_run", is_dry, "keys",
            (json_int_t)snapshot->n_keys, "leases", (json_int_t)snapshot->n_leases, "bytes",
            (json_int_t)snapshot->n_bytes, "etcd_revision", (json_int_t)snapshot->revision,
            "revision", (json_int_t)import->revision, "raises_revisions", import->needs_raise);
        output_json(json);
        json_decref(json);
        return;
    }
    (void)printf("%s %zu keys (%llu bytes) and %zu leases from etcd's revision %llu into %s\n",
                 is_dry ? "would copy" : "copied", snapshot->n_keys,
                 (unsigned long long)snapshot->n_bytes, snapshot->n_leases,
                 (unsigned long long)snapshot->revision, import->caller.name);
    if (!is_dry)
        (void)printf("both sides are equal, and ours is at revision %llu; start the clients at the "
                     "gateway within %llu s\n",
                     (unsigned long long)import->revision,
                     (unsigned long long)import->copy.margin_ms / 1000);
    else if (import->needs_raise)
        (void)printf("T0 has to approve higher revisions: add --approve-with, or run `apm2 "
                     "governance set-parameter " PARAMETER_RAISE_REVISIONS "`\n");
}

int cmd_etcd_import(const struct invocation *invocation)
{
    struct import import = {.invocation = invocation,
                            .copy = {.caller = &import.caller, .margin_ms = MARGIN_MS}};
    bool is_dry = has_option(invocation, OPTION_dry_run);
    struct command_error error = {0};

    if (invocation->n_args > 2 && !has_option(invocation, OPTION_approve_with))
        return say_usage(invocation, "give one caller and one URL; T0 keys follow --approve-with");
    if (parse_ms(invocation, OPTION_ttl, &import.copy.margin_ms, &error) == APM_OK &&
        open_caller(&import, &error) == APM_OK && check_empty(&import, &error) == APM_OK &&
        import_source_open(invocation, invocation->args[1], &import.source, &error) == APM_OK &&
        import_snapshot_read(&import.source, import.caller.prefix, &import.copy.snapshot, &error) ==
            APM_OK &&
        check_capability(&import, &error) == APM_OK && check_room(&import, &error) == APM_OK) {
        import.needs_raise = import.revision < import.copy.snapshot.revision;
        if (!is_dry)
            carry_out(&import, &error);
    }
    if (say_has_progress())
        say_progress("%s", "");
    if (error.err == APM_OK)
        report(&import, is_dry);
    import_snapshot_release(&import.copy.snapshot);
    import_source_close(&import.source);
    read_session_close(&import.copy.reading);
    apm2_key_close(&import.key);
    return say_error(invocation, &error);
}
