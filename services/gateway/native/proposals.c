#include "services/gateway/native/proposals.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/conf/conf.h"
#include "common/platform/os/clock.h"
#include "common/platform/service/program.h"
#include "common/pure/base/limits.h"
#include "services/gateway/native/native_caller.h"
#include "services/gateway/native/operations.h"

#define POLL_MS 20u
#define FRESH_MS 1000u
#define OUTPUT_BYTES_MAX (8u * MIB)
#define READ_BYTES (64u * KIB)

/* ---- the command ---- */

static void note_failure(struct proposal_reader *reader, const char *cause)
{
    (void)snprintf(reader->why.error, sizeof(reader->why.error), "%s",
                   apm_err_name(APM_ERR_UNREACHABLE));
    (void)snprintf(reader->why.text, sizeof(reader->why.text),
                   "the gateway cannot run `apm2 governance list`: %.250s", cause);
    reader->read_ms = clock_mono_ms();
}

static json_t *summary_of(const json_t *proposal)
{
    const json_t *payload = json_object_get(json_object_get(proposal, "event"), "payload");

    return json_pack("{s:O, s:O, s:O, s:O, s:O, s:O}", "id", json_object_get(proposal, "id"),
                     "state", json_object_get(proposal, "state"), "change",
                     json_object_get(proposal, "change"), "support",
                     json_object_get(proposal, "support"), "proposed_by",
                     json_object_get(proposal, "proposed_by"), "expires_ms",
                     json_object_get(payload, "expires_at_ms"));
}

/* The command prints either its result or its error as one JSON object. */
static void take_output(struct proposal_reader *reader)
{
    const char *start = strchr(buf_str(&reader->output), '{');
    json_t *output = start != NULL ? json_loads(start, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    const json_t *all = json_object_get(output, "proposals");
    const char *message = json_string_value(json_object_get(output, "message"));

    if (json_is_array(all)) {
        reader->proposals = json_array();
        for (size_t i = 0; i < json_array_size(all); i++)
            (void)json_array_append_new(reader->proposals, summary_of(json_array_get(all, i)));
        reader->read_ms = clock_mono_ms();
    } else {
        note_failure(reader, message != NULL ? message : "it gave no complete answer in time");
    }
    json_decref(output);
}

static void end_process(struct proposal_reader *reader)
{
    (void)kill(reader->process, SIGKILL);
    while (waitpid(reader->process, NULL, 0) < 0 && errno == EINTR)
        continue;
    (void)close(reader->output_fd);
    buf_release(&reader->output);
    timer_cancel(&reader->timer);
    reader->process = 0;
}

static void read_output(void *state)
{
    struct proposal_reader *reader = state;
    uint8_t *room;
    ssize_t n = 0;

    while ((room = buf_reserve(&reader->output, READ_BYTES)) != NULL &&
           (n = read(reader->output_fd, room, READ_BYTES)) > 0)
        buf_grow(&reader->output, (size_t)n);
    if (room != NULL && n < 0 && errno == EAGAIN && clock_mono_ms() < reader->deadline_ms) {
        timer_start(&reader->timer, reader->caller, POLL_MS, read_output, reader);
        return;
    }
    take_output(reader);
    end_process(reader);
}

/* Returns an errno. */
static int spawn(const char *cluster, int output_fd, pid_t *ret_process)
{
    char path[PROGRAM_PATH_MAX];
    const char *const argv[] = {path, "--cluster", cluster, "governance", "list", "--json", NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none;

    if (!program_find("cli", "apm2", path))
        return ENOENT;
    (void)sigemptyset(&none);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, output_fd, STDOUT_FILENO);
    (void)posix_spawn_file_actions_adddup2(&actions, output_fd, STDERR_FILENO);
    (void)posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    int error = posix_spawn(ret_process, path, &actions, &attributes,
                            (char *const *)(uintptr_t)argv, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    return error;
}

static void start_process(struct proposal_reader *reader, const struct job *job,
                          const char *cluster)
{
    pid_t process = 0;
    int fds[2];

    json_decref(reader->proposals);
    reader->proposals = NULL;
    if (pipe2(fds, O_CLOEXEC) != 0) {
        note_failure(reader, strerror(errno));
        return;
    }
    int error = fcntl(fds[0], F_SETFL, O_NONBLOCK) != 0 ? errno : spawn(cluster, fds[1], &process);
    (void)close(fds[1]);
    if (error != 0) {
        (void)close(fds[0]);
        note_failure(reader, strerror(error));
        return;
    }
    reader->caller = job->caller;
    reader->process = process;
    reader->output_fd = fds[0];
    reader->deadline_ms = clock_mono_ms() + job->timeout_ms;
    buf_init(&reader->output, OUTPUT_BYTES_MAX);
    timer_start(&reader->timer, reader->caller, POLL_MS, read_output, reader);
}

void proposal_reader_stop(struct proposal_reader *reader)
{
    if (reader->process != 0)
        end_process(reader);
    json_decref(reader->proposals);
    reader->proposals = NULL;
}

/* ---- the operation ---- */

static void answer_when_read(void *state)
{
    struct job *job = state;
    const struct proposal_reader *reader = &native_caller_of(job)->proposals;

    if (reader->process != 0)
        timer_start(job->state, job->caller, POLL_MS, answer_when_read, job);
    else if (reader->proposals != NULL)
        job_answer(job, json_pack("{s:O, s:b}", "proposals", reader->proposals, "confirmed", 0));
    else
        job_fail(job, &reader->why);
}

static void list(struct job *job)
{
    struct proposal_reader *reader = &native_caller_of(job)->proposals;
    const char *cluster = conf_str(exchange_conf(job->exchange), SETTING_gateway_proposals);

    if (caller_prefix(job->caller)[0] != 0) {
        job_refuse(job, APM_ERR_DENIED,
                   "proposals concern the whole cluster, so only a caller without a prefix sees "
                   "them");
        return;
    }
    if (cluster[0] == 0) {
        job_refuse(job, APM_ERR_NOT_FOUND,
                   "this gateway does not show proposals, because gateway_proposals is not set");
        return;
    }
    if (reader->process == 0 &&
        (reader->read_ms == 0 || clock_mono_ms() >= reader->read_ms + FRESH_MS))
        start_process(reader, job, cluster);
    answer_when_read(job);
}

static void release(struct job *job)
{
    timer_cancel(job->state);
}

static const struct shape shape_proposal = OBJECT_OF(
    "Proposal", MUST_HAVE("id", shape_hash, "As `apm2 governance show` takes it."),
    MUST_HAVE("state", shape_text, "open, approved, void, joining, over, withdrawn or expired."),
    MUST_HAVE("change", shape_text, "What it changes, in words."),
    MUST_HAVE("support", shape_text, "How many have approved it, in words."),
    MUST_HAVE("proposed_by", shape_text, "The validator that published it."),
    MUST_HAVE("expires_ms", shape_number, "It takes effect before this time or never."));
static const struct shape shape_proposals = ARRAY_OF(shape_proposal, 0, 0);
static const struct shape list_output =
    OBJECT_OF("Proposals", MUST_HAVE("proposals", shape_proposals, "Oldest first."),
              MUST_HAVE("confirmed", shape_flag, "Always false: this is one node's word."));

const struct operation op_proposal_list = {
    .id = "listProposals",
    .tag = "Approvals",
    .summary = "List the proposals to change the cluster itself",
    .description = "Needs the gateway's setting gateway_proposals, and a caller without a prefix.",
    .input = &shape_nothing,
    .output = &list_output,
    .run = list,
    .state_size = sizeof(struct timer),
    .release = release,
};
