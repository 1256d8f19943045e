/* Clients compete for a few leases, with and without queues. */
#include "common/pure/governance/rules.h"
#include "tests/whole/net/net.h"
#include "tests/whole/workloads/worker.h"

#define NOT_TAKEN "LEASE_CONFLICT LEASE_LOST" NO_ROOM

static bool is_still_held(const struct apm2_held *held, struct past_change *grant)
{
    const uint64_t asked_us = true_us, left_ms = apm2_held_left_ms(held);

    if (left_ms > 0)
        check_promise(grant, asked_us + left_ms * MS);
    return left_ms > 0;
}

static void confirm_holding(struct worker *worker, struct apm2_held *held,
                            const struct past_change *grant)
{
    const struct model_lease *lease =
        model_lease(history_model(), KERNEL, grant->is->lease.resource);

    if (worker_note(worker, "check", apm2_lease_check(held, &worker->detail), "LEASE_LOST") &&
        (lease == nullptr || lease->token != grant->is->lease.token))
        violation("one holder", "the check of %s passes after its end", grant->name);
}

static void put_on_lease(struct worker *worker, const struct apm2_held *held)
{
    const struct phrase name = draw_object(), value = unique_name();
    const struct apm2_change change = {.name = name.text,
                                       .value = value.text,
                                       .value_size = strlen(value.text),
                                       .lease = apm2_held_resource(held),
                                       .lease_id = apm2_held_id(held)};
    uint64_t revision = 0;
    const bool is_ok = worker_note(
        worker, phrase("put %s", value.text).text,
        apm2_object_put(worker->session, &change, APM2_ANY_REVISION, &revision, &worker->detail),
        "LEASE_LOST LEASE_NOT_HOLDER" NO_ROOM);

    check_write(worker, value.text, is_ok, revision);
}

static void hold(struct worker *worker, struct apm2_held *held, struct past_change *grant)
{
    const uint64_t until_us =
        true_us + draw_scale(20, run.phase == PHASE_TROUBLE ? 20000 : 2000) * MS;

    MUST(apm2_call_loss(held, worker_next_call(worker), nullptr));
    while (is_still_held(held, grant) && true_us < until_us) {
        if (one_in(10))
            confirm_holding(worker, held, grant);
        else if (one_in(10) && run.rules >= RULES_OBJECTS)
            put_on_lease(worker, held);
        else if (apm2_call_wait(worker->call, draw(1, 500)))
            break;
    }
    situation("a holder's term ends because it cannot renew",
              true_us < until_us && true_us < net_paths[this_host()->index][0].cut_until_us);
    apm2_call_close(&worker->call);
}

static void give_back(struct worker *worker, struct apm2_held *held, struct past_change *grant)
{
    grant->promised_until_us = 0;
    if (one_in(8)) {
        apm2_session_close(&worker->session);
        (void)apm2_lease_release(&held, nullptr);
    } else if (one_in(2)) {
        (void)worker_await(
            worker, "release",
            apm2_call_release(&held, draw_timeout_ms(), worker_next_call(worker), &worker->detail),
            "LEASE_LOST");
    } else {
        (void)worker_note(worker, "release", apm2_lease_release(&held, &worker->detail),
                          "LEASE_LOST");
    }
}

void step_hold_lease(struct worker *worker)
{
    const struct phrase resource = draw_resource(), holder = unique_name();
    struct apm2_lease_options options = {
        .size = sizeof(options), .resource = resource.text, .holder = holder.text};
    const uint64_t n_records = history.of[KERNEL].n_records;

    options.is_standalone = one_in(2);
    options.ttl_ms = run.phase != PHASE_TROUBLE ? 20000 : one_in(2) ? 0 : draw_scale(1000, 16000);
    options.wait_ms = one_in(3) ? 0 : draw_scale(500, 16000);
    options.timeout_ms = options.wait_ms + draw_timeout_ms();
    const bool was_held =
        model_lease(history_model(), KERNEL, span_of_text(resource.text)) != nullptr;
    const bool has_started =
        apm2_call_take(worker->session, &options, worker_next_call(worker), &worker->detail);
    if (run.phase == PHASE_TROUBLE && one_in(8)) {
        job_sleep(draw_scale(1, 2000) * MS); /* and then the call is cancelled */
        return;
    }
    if (!worker_await(worker, phrase("take %s as %s", resource.text, holder.text).text, has_started,
                      NOT_TAKEN))
        return;
    struct apm2_held *held = apm2_call_held(worker->call);
    struct past_change *grant =
        check_grant(resource.text, holder.text, apm2_held_token(held), n_records);
    situation("a waiter gets a lease that another has held", was_held && options.wait_ms > 0);
    hold(worker, held, grant);
    if (options.is_standalone && one_in(6))
        apm2_held_leave(&held);
    else
        give_back(worker, held, grant);
}

/* The program stands still from just after the ledger has its release until that call's deadline.
 */
void step_frozen_release(struct worker *worker)
{
    const struct phrase resource = phrase("own/%s", unique_name().text);
    const struct apm2_wish wish = {.resource = resource.text, .holder = "frozen"};
    struct apm2_held *held = nullptr;

    if (!worker_note(worker, "take",
                     apm2_lease_take(worker->session, &wish, &held, &worker->detail), NOT_TAKEN))
        return;
    const bool has_started =
        apm2_call_release(&held, 1000, worker_next_call(worker), &worker->detail);
    for (const uint64_t until_us = true_us + 500 * MS;
         true_us < until_us &&
         model_lease(history_model(), KERNEL, span_of_text(resource.text)) != nullptr;)
        job_sleep(100);
    job_sleep(draw_scale(100, 8000));
    this_host()->frozen_until_us = least(true_us + 1200 * MS, run.trouble_until_us);
    (void)worker_await(worker, "release", has_started, "LEASE_LOST");
}

/* A request with an id is not signed again. It is valid for half of the longest expiry, counted
 * from a height that may be a little old. */
static void check_expiry(const struct worker *worker, uint64_t first_height)
{
    const uint64_t n_blocks = history.height - first_height;

    if (worker_got(worker, "EXPIRED") &&
        n_blocks < run.genesis->parameters.bundle_expiry_heights_max / 4)
        violation("true answers", "a request expires after only %" PRIu64 " blocks", n_blocks);
}

/* As `apm2 lease acquire` does: nobody renews the lease. */
void step_acquire_lease(struct worker *worker)
{
    const struct phrase holder = unique_name();
    const bool is_own = one_in(3);
    const struct phrase resource = is_own ? phrase("own/%s", holder.text) : draw_resource();
    struct apm2_acquisition options = {.resource = resource.text, .holder = holder.text};
    const uint64_t n_records = history.of[KERNEL].n_records;
    struct apm2_receipt receipt;

    options.ttl_ms = draw_scale(500, is_own ? 120000 : 6000);
    options.wait_ms = run.rules >= RULES_QUEUES && one_in(2) ? draw_scale(500, 10000) : 0;
    options.timeout_ms = draw_timeout_ms();
    options.request_id = one_in(2) ? holder.text : nullptr;
    const uint64_t height = history.height;
    if (!worker_await(
            worker, phrase("acquire %s as %s", resource.text, holder.text).text,
            apm2_call_acquire(worker->session, &options, worker_next_call(worker), &worker->detail),
            options.request_id != nullptr ? NOT_TAKEN " EXPIRED" : NOT_TAKEN)) {
        check_expiry(worker, height);
        (void)apm2_lease_await(worker->session, resource.text, draw(1, 2000));
        return;
    }
    apm2_call_receipt(worker->call, &receipt);
    (void)check_grant(resource.text, holder.text, receipt.lease.token, n_records);
    if (one_in(2))
        (void)worker_apply(worker, "LeaseReleased",
                           phrase("'resource':'%s','lease_id':'%s'", resource.text,
                                  hex_of(receipt.lease.id, APM2_HASH_BYTES).text)
                               .text,
                           "LEASE_LOST");
}

static bool is_read_as_ended(struct worker *worker, const struct past_change *grant)
{
    const uint64_t height = history.height;
    json_t *answer =
        worker_ask(worker, "leases", phrase("{'resource':'%s'}", grant->name).text, "");

    if (answer == nullptr)
        return false;
    struct view view =
        view_of_answer((struct selection){OF_LEASE, KERNEL, grant->name, false}, answer);
    const bool is_ended = json_object_size(view.rows) == 0;
    check_view(&view, height, history.height);
    json_decref(answer);
    return is_ended;
}

/* False: the lease is lost. One that a read has shown as ended must never be renewed again. */
static bool renew_once(struct worker *worker, const struct past_change *grant, uint64_t ttl_ms,
                       bool was_shown_ended)
{
    const struct phrase fields =
        phrase("'resource':'%s','lease_id':'%s','ttl_ms':%" PRIu64, grant->name,
               hex_of(&grant->is->lease.id, sizeof(struct hash)).text, ttl_ms);

    if (!worker_apply(worker, "LeaseRenewedWithGrace", fields.text, "LEASE_LOST"))
        return !worker_got(worker, "LEASE_LOST");
    if (was_shown_ended)
        violation("one holder", "%s is renewed after a read has shown its end", grant->name);
    return true;
}

/* As the gateway does for etcd's clients. Some renewals come too late, unless there is grace. */
void step_renew_with_grace(struct worker *worker)
{
    const struct phrase holder = unique_name();
    const struct phrase resource = one_in(2) ? phrase("own/%s", holder.text) : draw_resource();
    struct apm2_acquisition options = {.resource = resource.text, .holder = holder.text};
    const uint32_t ttl_ms = draw_scale(1000, 6000);
    const uint64_t n_records = history.of[KERNEL].n_records;
    struct apm2_receipt receipt;

    options.ttl_ms = ttl_ms;
    options.timeout_ms = draw_timeout_ms();
    if (!worker_await(
            worker, phrase("acquire %s as %s", resource.text, holder.text).text,
            apm2_call_acquire(worker->session, &options, worker_next_call(worker), &worker->detail),
            NOT_TAKEN))
        return;
    apm2_call_receipt(worker->call, &receipt);
    struct past_change *grant =
        check_grant(resource.text, holder.text, receipt.lease.token, n_records);
    bool has_grace = false, is_shown_ended = false;

    while (renew_once(worker, grant, ttl_ms, is_shown_ended) && run.phase == PHASE_TROUBLE &&
           !one_in(10)) {
        /* While the first renewal is undecided, reads go by the clock (READ 6). */
        has_grace |= worker_got(worker, "OK");
        job_sleep(draw(1, one_in(4) ? 2 * ttl_ms + 2000 : ttl_ms) * MS);
        is_shown_ended |= one_in(2) && is_read_as_ended(worker, grant) && has_grace;
    }
}
