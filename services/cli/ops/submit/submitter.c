#include "services/cli/ops/submit/submitter.h"

#include <poll.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned SUBMIT_TIMEOUT_MS = 30000;
constexpr unsigned WINDOW_BUNDLES = 256;
constexpr unsigned PROGRESS_MS = 200;
/* For any node to answer, on a fast network. */
constexpr unsigned ACCOUNT_MS = 5000;
constexpr unsigned WAITER_ACCOUNT_MS = 3000;
constexpr unsigned EXAMINE_MS = 500;

struct run {
    const struct submitter *submitter;
    struct apm2_session *session;
    struct batch *batches;
    struct apm2_call **calls; /* by batch; nullptr: not under way */
    uint32_t n, n_begun, n_done;
    uint64_t moved_ms; /* the last batch's end */
    uint64_t shown_ms;
};

/* A node on this host can be examined, which says more than its silence does. OK: it answers. */
static enum apm_err examine_first(const struct submitter *submitter, struct command_error *error)
{
    const struct question question = {"epochs", nullptr, EXAMINE_MS, nullptr,
                                      &submitter->session->cluster};
    struct command_error why = {0};
    json_t *body = nullptr;

    if (submitter->session->cluster.nodes[submitter->session->node].run_dir[0] == 0 ||
        ask_one(&submitter->session->cluster.nodes[submitter->session->node], &question, &body,
                &why) != APM_ERR_UNREACHABLE) {
        json_decref(body);
        return APM_OK;
    }
    *error = why;
    return why.err;
}

static bool may_any_run(const struct submitter *submitter)
{
    char path[ADMIN_PATH_MAX + 1];

    for (uint32_t i = 0; i < submitter->session->cluster.n; i++) {
        const char *run_dir = submitter->session->cluster.nodes[i].run_dir;
        if ((!submitter->session->terms.is_only_node || i == submitter->session->node) &&
            (run_dir[0] == 0 || admin_path(run_dir, "consensus", path) != APM_OK ||
             admin_probe(path) != APM_ERR_UNREACHABLE))
            return true;
    }
    return false;
}

static enum apm_err check_account(const struct submitter *submitter, struct apm2_session *session,
                                  struct command_error *error)
{
    uint64_t loading_ms = submitter->outlasts_outage ? 0 : submitter->timeout_ms;
    uint64_t timeout_ms = submitter->target.has_timeout ? submitter->timeout_ms : ACCOUNT_MS;
    char key[2 * APM2_HASH_BYTES + 1];
    struct apm2_error_detail why;

    if (!may_any_run(submitter) &&
        (submitter->outlasts_outage || examine_first(submitter, error) != APM_OK))
        return submitter->outlasts_outage ? APM_OK : error->err;
    if (apm2_session_check_account(
            session, submitter->outlasts_outage ? WAITER_ACCOUNT_MS : timeout_ms, loading_ms, &why))
        return APM_OK;
    enum apm_err err = apm_err_named(why.error);
    if (err == APM_ERR_DENIED) {
        hex_encode(apm2_key_public(submitter->key), APM2_HASH_BYTES, key);
        (void)command_fail(error, err,
                           "the key %.16s... belongs to no actor of this cluster: it holds no "
                           "capability, or no more",
                           key);
        command_hint(error,
                     "name another key with --key, or ask an operator for `apm2 capability grant`");
        return err;
    }
    if (submitter->outlasts_outage)
        return APM_OK;
    if (examine_first(submitter, error) != APM_OK)
        return error->err;
    (void)command_fail(error, err == APM_ERR_TIMED_OUT ? APM_ERR_UNREACHABLE : err, "%s", why.text);
    if (error->err == APM_ERR_UNREACHABLE)
        command_hint(error, "nothing was sent; " ASK_UNREACHABLE_HINT);
    else
        command_hint(error, "nothing was sent, so it is safe to try again");
    return error->err;
}

static enum apm_err fit_expiry(struct submitter *submitter, struct command_error *error)
{
    const struct apm2_limits limits = apm2_cluster_limits(submitter->chain);

    if (submitter->expiry_heights == 0)
        submitter->expiry_heights = limits.expiry_heights;
    if (submitter->expiry_heights <= limits.expiry_heights_max)
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE,
                       "--expiry: this cluster allows at most %llu heights "
                       "(bundle_expiry_heights_max)",
                       (unsigned long long)limits.expiry_heights_max);
    command_hint(error, "give a lower number, or leave --expiry out");
    return error->err;
}

enum apm_err submitter_prepare(const struct target *target, struct session_terms terms,
                               struct submitter *ret_submitter, struct command_error *ret_error)
{
    struct cluster cluster;

    *ret_submitter = (struct submitter){.target = *target,
                                        .expiry_heights = target->expiry_heights,
                                        .timeout_ms = target_timeout(target, SUBMIT_TIMEOUT_MS)};
    terms.is_only_node = target->node != nullptr;
    if (cluster_open(target, &cluster, ret_error) != APM_OK ||
        session_find(&cluster, target->node, terms, &ret_submitter->session, ret_error) != APM_OK)
        return ret_error->err;
    ret_submitter->chain = ret_submitter->session->chain;
    ret_submitter->key = ret_submitter->session->key;
    if (ret_submitter->key == nullptr)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "no key given, and this cluster has no default operator: use --key "
                            "PEM, or set APM2_KEY or APM2_KEY_PEM");
    return fit_expiry(ret_submitter, ret_error);
}

enum apm_err submitter_connect(const struct submitter *submitter, struct command_error *ret_error)
{
    struct session *session = submitter->session;

    if (session->library == nullptr && session->terms.is_only_node &&
        !session_begins_with_validator(session))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s is no validator, and only validators take events: name another "
                            "one with --node",
                            session->cluster.nodes[session->node].name);
    if (session_connect(session, &submitter->target, ret_error) != APM_OK)
        return ret_error->err;
    if (apm2_session_fd(session->library) < 0)
        return command_fail(ret_error, APM_ERR_NO_DESCRIPTORS,
                            "no file descriptor is free; raise the limit (ulimit -n)");
    if (!session->is_checked && check_account(submitter, session->library, ret_error) != APM_OK)
        return ret_error->err;
    session->is_checked = true;
    return APM_OK;
}

enum apm_err submitter_open(const struct target *target, struct submitter *ret_submitter,
                            struct command_error *ret_error)
{
    return submitter_prepare(target, (struct session_terms){}, ret_submitter, ret_error) == APM_OK
               ? submitter_connect(ret_submitter, ret_error)
               : ret_error->err;
}

/* ---- batches ---- */

void batches_release(struct batches *batches)
{
    for (uint32_t i = 0; i < batches->n; i++) {
        struct batch *batch = &batches->list[i];
        for (uint32_t j = 0; j < batch->n_events; j++)
            apm2_event_free(&batch->events[j].event);
        free(batch->events);
        free(batch->bundle);
        free(batch->codes);
        free(batch->lease);
        free(batch->detail);
        free(batch->note);
    }
    free(batches->list);
    *batches = (struct batches){0};
}

bool batch_has_outcome(const struct batch *batch, uint8_t code)
{
    if (batch->state == BATCH_REFUSED)
        return refusal_decode(batch_detail(batch)->error, batch_detail(batch)->text).outcome ==
               code;
    return batch->codes != nullptr && memchr(batch->codes, code, batch->n_events) != nullptr;
}

void batch_take_receipt(struct batch *batch, const struct apm2_receipt *receipt,
                        const uint8_t *codes)
{
    static const enum batch_state states[] = {[APM2_FATE_OPEN] = BATCH_UNDECIDED,
                                              [APM2_FATE_FINAL] = BATCH_FINAL,
                                              [APM2_FATE_EXPIRED] = BATCH_EXPIRED,
                                              [APM2_FATE_REFUSED] = BATCH_REFUSED};

    batch->state = states[receipt->fate];
    batch->sent_us = receipt->sent_us;
    batch->latency_us = receipt->latency_us;
    batch->n_told = receipt->n_told;
    batch->expiry_height = receipt->expiry_height;
    batch->height = receipt->height;
    free(batch->detail);
    batch->detail =
        receipt->detail.error[0] != 0 || receipt->detail.text[0] != 0
            ? memcpy(mem_new(1, sizeof(receipt->detail)), &receipt->detail, sizeof(receipt->detail))
            : nullptr;
    if (receipt->is_signed) {
        batch->bundle = mem_new(1, sizeof(*batch->bundle));
        memcpy(batch->bundle->id, receipt->bundle, sizeof(batch->bundle->id));
    }
    if (receipt->note[0] != 0)
        batch->note = mem_strdup(receipt->note);
    if (receipt->fate != APM2_FATE_FINAL)
        return;
    batch->codes = mem_new(1, batch->n_events);
    memcpy(batch->codes, codes, batch->n_events);
    if (receipt->has_lease) {
        batch->lease = mem_new(1, sizeof(*batch->lease));
        *batch->lease = receipt->lease;
    }
}

static void begin(struct run *self, uint32_t i)
{
    const char *request_id = self->submitter->target.request_id;
    struct batch *batch = &self->batches[i];
    const struct apm2_event *events[BUNDLE_EVENTS_MAX];
    const struct apm2_submission submission = {
        .events = events,
        .n_events = batch->n_events,
        .nonce = request_id != nullptr ? apm2_request_nonce(request_id, i) : apm2_nonce(),
        .is_named = request_id != nullptr,
    };

    MUST(batch->n_events <= BUNDLE_EVENTS_MAX);
    for (uint32_t j = 0; j < batch->n_events; j++)
        events[j] = batch->events[j].event;
    MUST(apm2_call_submit(self->session, &submission, &self->calls[i], nullptr));
    apm2_call_set_context(self->calls[i], batch);
}

static void end(struct run *self, struct apm2_call *call)
{
    struct batch *batch = apm2_call_context(call);
    struct apm2_receipt receipt;

    apm2_call_receipt(call, &receipt); /* before the codes: the call may end in between */
    batch_take_receipt(batch, &receipt, apm2_call_codes(call));
    apm2_call_close(&self->calls[batch - self->batches]);
}

static void show(struct run *self, uint64_t now_ms)
{
    if (self->submitter->progress == nullptr || now_ms - self->shown_ms < PROGRESS_MS)
        return;
    self->shown_ms = now_ms;
    self->submitter->progress(self->submitter->context, self->batches, self->n_done);
}

static void drive(struct run *self)
{
    struct pollfd done = {.fd = apm2_session_fd(self->session), .events = POLLIN};
    const uint64_t window =
        self->submitter->target.window != 0 ? self->submitter->target.window : WINDOW_BUNDLES;

    self->moved_ms = clock_mono_ms();
    while (self->n_done < self->n &&
           clock_mono_ms() - self->moved_ms <= self->submitter->timeout_ms) {
        while (self->n_begun < self->n && self->n_begun - self->n_done < window)
            begin(self, self->n_begun++);
        (void)poll(&done, 1, PROGRESS_MS / 2);
        for (struct apm2_call *call; (call = apm2_session_next(self->session)) != nullptr;) {
            if (apm2_call_context(call) == nullptr)
                continue; /* a read of the same session */
            end(self, call);
            self->n_done++;
            self->moved_ms = clock_mono_ms();
        }
        show(self, clock_mono_ms());
    }
    for (uint32_t i = 0; i < self->n_begun; i++)
        if (self->calls[i] != nullptr)
            end(self, self->calls[i]);
}

static void count(const struct batch *batch, struct submit_totals *totals)
{
    switch (batch->state) {
    case BATCH_UNDECIDED:
        totals->undecided += batch->n_events;
        return;
    case BATCH_EXPIRED:
        totals->expired += batch->n_events;
        return;
    case BATCH_REFUSED:
        totals->refused += batch->n_events;
        return;
    case BATCH_FINAL:
        for (uint32_t i = 0; i < batch->n_events; i++)
            *(batch->codes[i] == 0 ? &totals->applied : &totals->rejected) += 1;
        return;
    }
}

enum apm_err submitter_run(const struct submitter *submitter, const struct batches *batches,
                           struct submit_totals *ret_totals, struct command_error *ret_error)
{
    struct run self = {.submitter = submitter, .batches = batches->list, .n = batches->n};
    uint64_t began_us = clock_mono_us();

    enum apm_err err = submitter_connect(submitter, ret_error);
    if (err != APM_OK)
        return err;

    self.session = submitter->session->library;
    self.calls = mem_new(self.n, sizeof(struct apm2_call *));
    drive(&self);
    free((void *)self.calls);

    struct submit_totals totals = {.elapsed_us = clock_mono_us() - began_us};
    for (uint32_t i = 0; i < batches->n; i++)
        count(&batches->list[i], &totals);
    *ret_totals = totals;
    return APM_OK;
}
