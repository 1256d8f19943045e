#include "services/cli/ops/etcd/caller_write.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/etcd/etcd_term.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/outcome.h"
#include "services/cli/ops/etcd/caller_read.h"

constexpr unsigned LEASES_AT_ONCE = 256;
/* Leases are renewed when this part of their margin has passed. */
constexpr unsigned RENEW_SHARE = 3;
constexpr unsigned BUNDLES_AT_ONCE = 3;
constexpr unsigned BUNDLE_TIMEOUT_MS = 60000;
/* Room for a bundle's head and signature. */
#define BUNDLE_OVERHEAD_BYTES KIB
/* What the mark adds to an event at most, beside the caller's prefix. */
constexpr unsigned MARK_BYTES = 128;
constexpr unsigned MARK_COST = 100;
/* What an event has at most beside its value, its lease, the mark, and twice its name. */
constexpr unsigned EVENT_OVERHEAD_BYTES = 256;

static struct etcd_name resource_of(const struct move *move, int64_t id)
{
    struct etcd_name name = {""};

    (void)etcd_name_of_lease(move->prefix, id, &name);
    return name;
}

/* ---- leases ---- */

static struct apm2_call *start_lease(const struct move *move, const struct move_lease *lease,
                                     struct command_error *error)
{
    const bool is_new = sodium_is_zero(lease->grant, sizeof(lease->grant));
    const uint64_t ttl_ms = min_u64(1000 * (uint64_t)lease->ttl_s + move->renewals.margin_ms,
                                    move->renewals.ttl_max_ms);
    json_t *payload = json_pack("{s:s, s:I, s:o}", "resource", resource_of(move, lease->id).text,
                                "ttl_ms", (json_int_t)ttl_ms, is_new ? "holder" : "lease_id",
                                is_new ? json_string(etcd_term_holder(lease->ttl_s).text)
                                       : json_of_hex(lease->grant, sizeof(lease->grant)));
    char *text =
        json_into_text(json_pack("{s:s, s:s, s:o}", "type", is_new ? "LeaseIssued" : "LeaseRenewed",
                                 "namespace", move->caller.space, "payload", payload),
                       JSON_COMPACT);
    const struct apm2_event_options options = {.size = sizeof(options), .json = text};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    if (!apm2_call_event(move->reading->library, &options, &call, &why))
        (void)command_fail_detail(error, &why);
    free(text);
    return call;
}

/* True: it has taken over the lease that an earlier import has left, and has not renewed it. */
static bool finish_lease(struct apm2_call *call, struct move_lease *lease,
                         struct command_error *error)
{
    struct apm2_error_detail why;
    struct apm2_receipt receipt;

    if (call == nullptr)
        return false;
    (void)apm2_call_wait(call, APM2_FOREVER);
    apm2_call_receipt(call, &receipt);
    const bool is_done = apm2_call_result(call, &why);
    const bool is_left = !is_done && error_code_of(why.error).outcome == OUTCOME_LEASE_CONFLICT &&
                         receipt.has_lease &&
                         etcd_term_ttl_of(receipt.lease.holder) == lease->ttl_s;
    if (is_done || is_left)
        memcpy(lease->grant, receipt.lease.id, sizeof(lease->grant));
    else
        (void)command_fail_detail(error, &why);
    apm2_call_close(&call);
    return is_left;
}

/* True: one of them was taken over. */
static bool prolong_leases(struct move *move, struct move_lease *leases, size_t n,
                           struct command_error *error)
{
    struct apm2_call *calls[LEASES_AT_ONCE];
    bool has_taken_over = false;

    for (size_t i = 0; i < n; i++)
        calls[i] = start_lease(move, &leases[i], error);
    for (size_t i = 0; i < n; i++)
        has_taken_over |= finish_lease(calls[i], &leases[i], error);
    return has_taken_over;
}

enum apm_err caller_write_leases(struct move *move, struct command_error *ret_error)
{
    const struct move_snapshot *source = &move->source;

    move->renewals.renewed_ms = clock_mono_ms();
    for (size_t at = 0; at < source->n_leases && ret_error->err == APM_OK; at += LEASES_AT_ONCE) {
        const size_t n = min_u64(LEASES_AT_ONCE, source->n_leases - at);
        if (prolong_leases(move, source->leases + at, n, ret_error))
            (void)prolong_leases(move, source->leases + at, n, ret_error);
        move_progress_show(&move->progress, at + n, source->n_leases, "leases granted or renewed");
    }
    move->renewals.took_ms = clock_mono_ms() - move->renewals.renewed_ms;
    return ret_error->err;
}

/* Even with a short margin, renewals leave half of the time to the import itself. */
void caller_write_keep_leases(struct move *move, struct command_error *error)
{
    const struct move_renewals *renewals = &move->renewals;
    const uint64_t age_ms = clock_mono_ms() - renewals->renewed_ms;

    if (renewals->renewed_ms != 0 && age_ms > renewals->margin_ms / RENEW_SHARE &&
        age_ms > 2 * renewals->took_ms)
        (void)!caller_write_leases(move, error);
}

/* ---- events ---- */

static uint64_t mark_bytes(const struct move *move)
{
    return strlen(move->prefix) + MARK_BYTES;
}

bool caller_write_takes(const struct move *move, const struct move_key *key)
{
    const uint64_t lease_bytes = key->lease != 0 ? strlen(resource_of(move, key->lease).text) : 0;
    const uint64_t bytes = 2 * strlen(key->name) + key->value.size + lease_bytes +
                           mark_bytes(move) + EVENT_OVERHEAD_BYTES;
    const struct apm2_limits limits = apm2_cluster_limits(move->reading->chain);
    const bool allows_large = limits.lone_event_bytes_max > limits.bundle_bytes_max;

    return bytes <= limits.lone_event_bytes_max &&
           (allows_large || bytes + BUNDLE_OVERHEAD_BYTES <= limits.bundle_bytes_max);
}

/* It changes the object only if that is still as the plan has found it. */
static struct apm2_event *event_of(const struct move *move, const struct move_step *step,
                                   bool writes_mark, struct command_error *error)
{
    const struct move_key *key = step->key != nullptr ? step->key : step->copy;
    const struct etcd_name lease = resource_of(move, key->lease),
                           mark = caller_read_mark_name(move);
    struct apm2_change changes[2] = {
        {.name = key->name, .is_delete = step->key == nullptr},
        {.name = mark.text, .value = move->mark.text, .value_size = strlen(move->mark.text)}};
    const struct apm2_expectation found = {key->name,
                                           step->copy != nullptr ? step->copy->modified : 0};
    const struct apm2_transaction transaction = {.size = sizeof(transaction),
                                                 .changes = changes,
                                                 .n_changes = writes_mark ? 2 : 1,
                                                 .expectations = &found,
                                                 .n_expectations = 1};
    struct apm2_error_detail why;

    if (step->key != nullptr) {
        const struct span value = move_spool_read(&move->source.spool, &key->value, error);
        changes[0].value = value.data;
        changes[0].value_size = value.size;
        changes[0].lease = key->lease != 0 ? lease.text : nullptr;
    }
    struct apm2_event *event = apm2_transaction_event(move->reading->library, &transaction, &why);
    if (event == nullptr)
        (void)command_fail_detail(error, &why);
    return event;
}

/* ---- bundles ---- */

struct bundle {
    struct apm2_event *events[BUNDLE_EVENTS_MAX];
    uint32_t n;
    struct apm2_call *call;
};

/* Takes as many steps as the cluster's limits allow. A large event goes alone. */
static void fill(const struct move *move, size_t first, size_t end, struct bundle *bundle,
                 struct command_error *error)
{
    const struct apm2_limits limits = apm2_cluster_limits(move->reading->chain);
    const struct move_step *steps = move->plan.steps + first;
    uint64_t bytes = BUNDLE_OVERHEAD_BYTES + mark_bytes(move), cost = MARK_COST;
    bool is_large = false;

    while (bundle->n < min_u64(end - first, limits.bundle_events_max) && !is_large) {
        struct apm2_event *event = event_of(move, &steps[bundle->n], false, error);
        if (event == nullptr)
            return;
        is_large = apm2_event_size(event) + mark_bytes(move) > limits.event_bytes_max;
        bytes += apm2_event_size(event);
        cost += apm2_event_cost(event);
        if (bundle->n > 0 &&
            (is_large || bytes > limits.bundle_bytes_max || cost > limits.bundle_cost_max)) {
            apm2_event_free(&event);
            break;
        }
        bundle->events[bundle->n++] = event;
    }
    apm2_event_free(&bundle->events[bundle->n - 1]);
    bundle->events[bundle->n - 1] = event_of(move, &steps[bundle->n - 1], true, error);
}

static void submit(const struct move *move, struct bundle *bundle, struct command_error *error)
{
    const struct apm2_submission submission = {.events =
                                                   (const struct apm2_event *const *)bundle->events,
                                               .n_events = bundle->n,
                                               .nonce = apm2_nonce()};
    struct apm2_error_detail why;

    if (error->err == APM_OK &&
        !apm2_call_submit(move->reading->library, &submission, &bundle->call, &why))
        (void)command_fail_detail(error, &why);
}

/* The bundles that are under way. The events of each are executed in their order, and the bundles
 * nearly always in the order in which they were sent. */
struct line {
    struct bundle bundles[BUNDLES_AT_ONCE];
    size_t n_sent, n_done;
    size_t n_steps_done;
    uint64_t revision; /* of the last one that is done */
    bool needs_new_plan;
};

static void judge_outcomes(struct line *line, const struct bundle *bundle,
                           struct command_error *error)
{
    struct apm2_receipt receipt;

    for (uint32_t i = 0; i < bundle->n && error->err == APM_OK; i++) {
        const uint8_t code = apm2_call_codes(bundle->call)[i];
        if (code == OUTCOME_REVISION_MISMATCH)
            line->needs_new_plan = true;
        else if (code != OUTCOME_APPLIED)
            (void)command_reject(error, code, "a key was rejected: %s", outcome_text(code));
    }
    apm2_call_receipt(bundle->call, &receipt);
    line->needs_new_plan |= receipt.revision < line->revision;
    line->revision = receipt.revision;
}

static void finish_oldest(struct move *move, struct line *line, struct command_error *error)
{
    struct bundle *bundle = &line->bundles[line->n_done++ % BUNDLES_AT_ONCE];
    struct apm2_error_detail why = {
        "UNDECIDED", "the cluster has not decided on a part of the keys within a minute"};

    if (error->err == APM_OK) {
        if (apm2_call_wait(bundle->call, BUNDLE_TIMEOUT_MS) && apm2_call_result(bundle->call, &why))
            judge_outcomes(line, bundle, error);
        else if (error_code_of(why.error).outcome == OUTCOME_REVISION_MISMATCH)
            line->needs_new_plan = true;
        else
            (void)command_fail_detail(error, &why);
    }
    line->n_steps_done += bundle->n;
    apm2_call_close(&bundle->call);
    while (bundle->n > 0)
        apm2_event_free(&bundle->events[--bundle->n]);
    move_progress_show(&move->progress, move->plan.n_kept + line->n_steps_done,
                       move->plan.n_kept + move->plan.n_steps, "keys copied");
    caller_write_keep_leases(move, error);
}

/* Only the first plan has several bundles under way, so a later one cannot lose its order. */
static void write_steps(struct move *move, struct line *line, size_t end,
                        struct command_error *error)
{
    const size_t n_at_once = move->n_rounds == 0 ? BUNDLES_AT_ONCE : 1;

    for (size_t at = line->n_steps_done;
         at < end && error->err == APM_OK && !line->needs_new_plan;) {
        struct bundle *bundle = &line->bundles[line->n_sent++ % BUNDLES_AT_ONCE];
        fill(move, at, end, bundle, error);
        submit(move, bundle, error);
        at += bundle->n;
        if (line->n_sent - line->n_done == n_at_once)
            finish_oldest(move, line, error);
    }
    while (line->n_done < line->n_sent)
        finish_oldest(move, line, error);
}

enum apm_err caller_write(struct move *move, struct command_error *ret_error)
{
    struct line *line = mem_new(1, sizeof(*line));

    write_steps(move, line, move->plan.n_deletes, ret_error);
    write_steps(move, line, move->plan.n_steps, ret_error);
    free(line);
    return ret_error->err;
}

enum apm_err caller_write_finish(struct move *move, struct command_error *ret_error)
{
    const struct etcd_name mark = caller_read_mark_name(move);
    char *name = mem_printf("%s" ETCD_COMPACTED_NAME, move->prefix);
    char *value = mem_printf("%llu", (unsigned long long)move->target.revision);
    const struct apm2_change changes[] = {
        {.name = mark.text, .is_delete = true},
        {.name = name, .value = value, .value_size = strlen(value)}};
    const struct apm2_transaction transaction = {
        .size = sizeof(transaction), .changes = changes, .n_changes = N_ELEMENTS(changes)};
    struct apm2_error_detail why;

    if (caller_write_leases(move, ret_error) == APM_OK &&
        !apm2_objects_change(move->reading->library, &transaction, &move->target.revision, &why))
        (void)command_fail_detail(ret_error, &why);
    free(name);
    free(value);
    return ret_error->err;
}
