#include "services/cli/observe/reporting.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/file.h"
#include "common/pure/base/hash.h"
#include "common/pure/observe/report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/observation.h"
#include "services/cli/observe/node_write.h"
#include "services/cli/ops/submit/submitter.h"
#include "services/libapm2/apm2_command.h"
#include "common/platform/os/explain.h"

#define KEY_HINT "name a key with the right %s, with --key or APM2_KEY"
#define PROGRESS_BYTES (256u * MIB)

enum apm_err reporting_open(struct observer *observer, const char *right,
                            struct session **ret_session)
{
    struct command_error *error = &observer->error;
    struct cluster cluster;

    if (cluster_open(&observer->invocation->target, &cluster, error) != APM_OK)
        return error->err;
    if (cluster.actor_key[0] == 0) {
        (void)command_fail(error, APM_ERR_DENIED, "this report needs an actor's signature");
        command_hint(error, KEY_HINT, right);
        return error->err;
    }
    return session_open(&observer->invocation->target, nullptr, ret_session, error);
}

static json_t *send_signed(struct observer *observer, const struct apm2_report *report)
{
    struct command_error *error = &observer->error;
    struct session *session = nullptr;
    struct apm2_error_detail why;
    json_t *result = nullptr;
    char *text = nullptr;

    if (reporting_open(observer, report_right(report->items->op), &session) != APM_OK)
        return nullptr;
    if (apm2_observe_report(session->library, report, &text, &why))
        result = json_loads(text, 0, nullptr);
    else
        (void)command_fail_detail(error, &why);
    if (error->err == APM_ERR_DENIED)
        command_hint(error, KEY_HINT, report_right(report->items->op));
    if (error->err == APM_ERR_QUOTA)
        command_hint(
            error, "apm2 observe usage shows who takes the room, and apm2 observe remove frees it");
    if (error->err == APM_ERR_UNDECIDED)
        command_hint(error,
                     "a put or a removal can be repeated; so can an addition with --request-id. "
                     "--copies N accepts fewer nodes");
    free(text);
    return result;
}

static json_t *send_as_node(struct observer *observer, const struct apm2_report *report)
{
    struct apm2_error_detail why;
    struct buf bytes = {0};
    json_t *result = nullptr;

    node_write_await_removals(observer);
    if (apm2_report_for_node(report, &bytes, &why)) {
        const struct wire_observe_relay relay = {.report = buf_span(&bytes)};
        result = observation_ask_json(&observer->invocation->target,
                                      &(struct observation_question){WIRE_observe_relay, &relay,
                                                                     WIRE_observe_answer,
                                                                     observer->node},
                                      &observer->error);
        json_object_del(result, "least_stamp");
        json_object_del(result, "clock_ms");
    } else {
        (void)command_fail_detail(&observer->error, &why);
    }
    if (observer->error.err == APM_ERR_TIMED_OUT || observer->error.err == APM_ERR_CLOSED)
        (void)command_fail(&observer->error, APM_ERR_UNDECIDED,
                           "apm2-anti-entropy has not confirmed the report, which may still count");
    buf_release(&bytes);
    if (result == nullptr || node_write_await_copies(observer, result) == APM_OK)
        return result;
    json_decref(result);
    return nullptr;
}

int reporting_send(const struct invocation *invocation, const struct apm2_observation *item)
{
    struct observer observer;

    if (observer_open(invocation, APM2_OBSERVE_GET, false, &observer) != APM_OK)
        return observer_close(&observer);
    const struct apm2_report report = {.size = sizeof(report),
                                       .items = item,
                                       .n_items = 1,
                                       .instance = invocation->option[OPTION_instance],
                                       .request_id = invocation->target.request_id,
                                       .copies = observer.query.copies,
                                       .space = observer.query.space,
                                       .timeout_ms = observer.query.timeout_ms};
    json_t *result = (item->op == APM2_OBSERVE_REMOVE || !node_write_is_asked(invocation)
                          ? send_signed
                          : send_as_node)(&observer, &report);
    const unsigned n_nodes = (unsigned)json_u64(result, "nodes");
    if (result != nullptr && say_is_json(invocation))
        observer_print_json(result);
    else if (result != nullptr)
        (void)printf("stored on %u node%s\n", n_nodes, n_nodes == 1 ? "" : "s");
    if (json_u64(result, "late") > 0)
        (void)fprintf(
            stderr,
            "apm2: %llu earlier writes of this key came too late to count, because they were cut "
            "off for too long, stamped before a removal, or accepted by too few validators so far: "
            "see apm2 observe late\n",
            (unsigned long long)json_u64(result, "late"));
    json_decref(result);
    return observer_close(&observer);
}

enum apm_err reporting_measure(const char *path, struct measured_file *ret_file,
                               struct command_error *ret_error)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    uint8_t block[64u * KIB];
    crypto_hash_sha256_state hashing;

    *ret_file = (struct measured_file){.content.max = APM2_FILE_BYTES_MAX};
    (void)crypto_hash_sha256_init(&hashing);
    while (file != nullptr && !feof(file) && !ferror(file)) {
        const size_t n = fread(block, 1, sizeof(block), file);
        (void)crypto_hash_sha256_update(&hashing, block, n);
        (void)buf_append(&ret_file->content, block, n);
        ret_file->size += n;
        if (n > 0 && ret_file->size % PROGRESS_BYTES == 0 && isatty(STDERR_FILENO))
            (void)fprintf(stderr, "%llu MiB read\r", (unsigned long long)(ret_file->size / MIB));
    }
    const enum apm_err err = file == nullptr || ferror(file) ? err_of_errno(errno) : APM_OK;
    if (file != nullptr && file != stdin)
        (void)fclose(file);
    (void)crypto_hash_sha256_final(&hashing, block);
    hex_encode(block, crypto_hash_sha256_BYTES, ret_file->sha256);
    return err == APM_OK
               ? err
               : command_fail(ret_error, err, "%s: %s", file_name_shown(path), apm_err_text(err));
}
