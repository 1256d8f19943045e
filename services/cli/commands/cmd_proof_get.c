#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/platform/proof/proof.h"
#include "common/platform/proof/proof_content.h"
#include "common/pure/base/text.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/archive_options.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/ops/ledger/archive_record.h"
#include "services/cli/ops/observe/observer.h"
#include "services/cli/output/output_json.h"

constexpr unsigned PROOF_TIMEOUT_MS = 10000;
constexpr unsigned OTHER_EVENTS_SHOWN_MAX = 20;

static enum apm_err read_options(const struct invocation *invocation,
                                 struct apm2_proof_options *options, struct command_error *error)
{
    bool is_lease = has_option(invocation, OPTION_lease);
    bool is_object = has_option(invocation, OPTION_object);
    struct hash id;

    *options = (struct apm2_proof_options){
        .size = sizeof(*options),
        .space = invocation->target.space,
        .resource = invocation->option[OPTION_lease],
        .object = invocation->option[OPTION_object],
        .nonce = invocation->option[OPTION_nonce],
        .bundle = invocation->n_args > 0 ? invocation->args[0] : nullptr,
        .with_content = has_option(invocation, OPTION_content),
        .without_voters = has_option(invocation, OPTION_without_voters),
        .flags =
            APM2_PROOF_WHOLE_BUNDLE | (has_option(invocation, OPTION_party) ? APM2_PROOF_PARTY : 0),
    };
    if (invocation->n_args + is_lease + is_object + has_option(invocation, OPTION_seq) != 1)
        return command_fail(
            error, APM_ERR_USAGE,
            "name one thing to prove: a BUNDLE, --seq N, --lease RESOURCE or --object NAME");
    if (options->bundle != nullptr && !text_hex_read(options->bundle, sizeof(id.b), id.b))
        return command_fail(error, APM_ERR_USAGE,
                            "a BUNDLE is 64 hex digits; name a record with --seq N, and a lease "
                            "with --lease RESOURCE");
    if (!is_lease && !is_object && options->nonce != nullptr)
        return command_fail(
            error, APM_ERR_USAGE,
            "--nonce goes with --lease or --object: a record stays final, so its proof needs none");
    if ((is_lease || is_object) && options->with_content)
        return command_fail(error, APM_ERR_USAGE, "--content goes with --seq or a BUNDLE");
    options->timeout_ms = target_timeout(&invocation->target, PROOF_TIMEOUT_MS);
    return parse_seq(invocation, &options->seq, error);
}

/* --node only says where to begin: a proof always takes several validators' signatures. */
static enum apm_err open_session(const struct target *target, struct session **ret_session,
                                 struct command_error *error)
{
    struct cluster cluster;

    if (cluster_open(target, &cluster, error) != APM_OK)
        return error->err;
    if (cluster.actor_key[0] == 0) {
        (void)command_fail(error, APM_ERR_DENIED, "the validators sign only for an actor");
        command_hint(error, READ_SESSION_DENIED_HINT);
        return error->err;
    }
    return session_open(target, nullptr, ret_session, error);
}

/* An earlier proof is replaced, as a lease's often is. No other file is. */
static bool holds_proof(const char *path)
{
    struct buf text = {0};
    bool is_read = file_read(path, PROOF_FILE_BYTES_MAX, &text) == APM_OK;
    bool is_proof =
        is_read && (text.size == 0 || strstr(buf_str(&text), "\"" PROOF_FORMAT "\"") != nullptr ||
                    strstr(buf_str(&text), "\"" PROOF_FORMAT_WITH_PARTY "\"") != nullptr ||
                    strstr(buf_str(&text), "\"" PROOF_FORMAT_WITH_PARTIES "\"") != nullptr);

    buf_release(&text);
    return is_proof;
}

static enum apm_err save(const char *path, const char *text, struct command_error *error)
{
    const struct span bytes = span_of(text, strlen(text));
    char target[PATH_MAX];
    enum apm_err err = new_file_target(path, target);

    if (err == APM_OK)
        err = (holds_proof(target) ? new_file_replace : new_file_write)(target, bytes,
                                                                        new_file_usual_mode());
    if (err == APM_ERR_BUSY || err == APM_ERR_BAD_INPUT) {
        (void)command_fail(error, APM_ERR_BAD_INPUT,
                           "%s: exists already and is not a proof; it was left as it is", path);
        command_hint(error, "name another file, or leave --output out to print the proof");
        return error->err;
    }
    return err == APM_OK ? err : command_fail(error, err, "%s: %s", path, file_write_err_text(err));
}

/* The library batches the calls of a session, so a record's bundle may have unrelated events. */
static enum apm_err confirm_other_events(const struct invocation *invocation, const char *text,
                                         struct command_error *error)
{
    json_t *others = has_option(invocation, OPTION_content) ? proof_other_events(text) : nullptr;
    const size_t n = json_array_size(others);
    char what[96];

    for (size_t i = 0; i < n && i < OTHER_EVENTS_SHOWN_MAX && !say_is_json(invocation); i++)
        (void)fprintf(stderr, "apm2: reveals: %s %s\n",
                      json_text(json_array_get(others, i), "type"),
                      json_text(json_array_get(others, i), "resource"));
    json_decref(others);
    (void)snprintf(what, sizeof(what),
                   "The proof also reveals %zu other event%s of the record's bundle", n,
                   n == 1 ? "" : "s");
    return n > 0 ? confirm(invocation, what, error) : APM_OK;
}

static enum apm_err hand_over(const struct invocation *invocation, const char *text,
                              const json_t *report, struct command_error *error)
{
    const char *path = invocation->option[OPTION_output];

    if (confirm_other_events(invocation, text, error) != APM_OK)
        return error->err;
    if (path == nullptr || strcmp(path, "-") == 0) {
        (void)fputs(text, stdout);
        return APM_OK;
    }
    enum apm_err err = save(path, text, error);
    if (err == APM_OK && say_is_json(invocation))
        output_json(report);
    else if (err == APM_OK)
        (void)printf("%s\n", json_text(report, "sentence"));
    return err;
}

static enum apm_err deliver(const struct invocation *invocation, const struct apm2_cluster *chain,
                            const char *text, struct command_error *error)
{
    const struct apm2_proof_check check = {
        .size = sizeof(check), .text = text, .text_size = strlen(text)};
    struct apm2_error_detail why;
    char *result = nullptr;

    if (!apm2_proof_verify(chain, &check, &result, &why))
        return command_fail_detail(error, &why);
    json_t *json = json_loads(result, JSON_ALLOW_NUL, nullptr);
    enum apm_err err = hand_over(invocation, text, json, error);
    json_decref(json);
    free(result);
    return err;
}

static int prove_from_archive(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct archive_record record;

    if (invocation->n_args > 0 && !has_option(invocation, OPTION_content))
        return say_usage(
            invocation, "a bundle's proof from an archive reveals the whole bundle: add --content");
    if (archive_options_find(invocation, &record, &error) != APM_OK)
        return say_error(invocation, &error);
    enum apm_err err = record.proof != nullptr
                           ? hand_over(invocation, record.proof, record.report, &error)
                           : command_fail(&error, APM_ERR_NOT_FOUND, ARCHIVE_RECORD_UNPROVEN);
    archive_record_release(&record);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

static int prove_observation(const struct invocation *invocation)
{
    static const enum option others[] = {OPTION_seq,   OPTION_lease,   OPTION_object,
                                         OPTION_nonce, OPTION_content, OPTION_archive};
    struct apm2_error_detail why;
    struct observer observer;
    struct apm2_call *call = nullptr;

    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        if (has_option(invocation, others[i]) || invocation->n_args > 0 ||
            !has_option(invocation, OPTION_observation))
            return say_usage(invocation, "name one thing to prove: --observation ID goes only with "
                                         "--kind, --member, --complete, --stale and --namespace");
    if (observer_start(invocation, APM2_OBSERVE_PROOF, OBSERVE_AS_CLIENT, &observer) != APM_OK)
        return observer_finish(invocation, &observer);
    observer.query.id = invocation->option[OPTION_observation];
    observer.query.member = invocation->option[OPTION_member];
    observer.query.complete = has_option(invocation, OPTION_complete);
    observer.query.flags = invocation->target.is_stale ? APM2_OBSERVE_STALE : 0;
    if (apm2_call_observations(observer.session->library, &observer.query, &call, &why) &&
        apm2_call_wait(call, APM2_FOREVER) && apm2_call_result(call, &why))
        (void)deliver(invocation, observer.session->chain, apm2_call_json(call), &observer.error);
    else if (command_fail_detail(&observer.error, &why) == APM_ERR_PRUNED)
        command_hint(&observer.error, "make a new anchor on a node's host: apm2 observe anchor");
    apm2_call_close(&call);
    return observer_finish(invocation, &observer);
}

int cmd_proof_get(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct apm2_proof_options options;
    struct session *session = nullptr;
    struct apm2_error_detail why;
    char *text = nullptr;

    if (has_option(invocation, OPTION_without_voters) && !has_option(invocation, OPTION_object))
        return say_usage(invocation, "--without-voters goes with --object");
    if (has_option(invocation, OPTION_party) && (has_option(invocation, OPTION_observation) ||
                                                 has_option(invocation, OPTION_without_voters)))
        return say_usage(invocation,
                         "--party goes with neither --observation nor --without-voters");
    if (has_option(invocation, OPTION_party) && has_option(invocation, OPTION_archive))
        return say_usage(invocation, "--party needs the validators; from an archive, prove the "
                                     "SignerNamed or PartyNamed after the record, with --content");
    if (has_option(invocation, OPTION_observation) || has_option(invocation, OPTION_kind) ||
        has_option(invocation, OPTION_member) || has_option(invocation, OPTION_complete) ||
        invocation->target.is_stale)
        return prove_observation(invocation);
    if (read_options(invocation, &options, &error) != APM_OK)
        return say_error(invocation, &error);
    if (has_option(invocation, OPTION_archive))
        return prove_from_archive(invocation);
    if (open_session(&invocation->target, &session, &error) != APM_OK)
        return say_error(invocation, &error);
    enum apm_err err = apm2_session_proof(session->library, &options, &text, &why)
                           ? deliver(invocation, session->chain, text, &error)
                           : command_fail_detail(&error, &why);
    if (err == APM_ERR_DENIED && text == nullptr)
        command_note_denied_read(&error);
    free(text);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
