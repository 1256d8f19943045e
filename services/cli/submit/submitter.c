#include "services/cli/submit/submitter.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/cli/submit/account.h"
#include "services/cli/submit/doubts.h"

#define SILENCE_MS 1500u /* of a node that owes answers, before another is tried */
#define POLL_MS 20
#define BUSY_MIN_MS 20u
#define BUSY_MAX_MS 1000u
#define PROGRESS_MS 200u
#define OVERTAKEN_MAX 3u

struct submitter {
    const struct submitter_plan *plan;
    struct batch *batches;
    uint32_t n;
    uint32_t next_new; /* the first batch never sent */
    uint32_t n_open;   /* sent, not at their end */
    uint32_t n_again;  /* of them: QUEUED again */
    uint32_t n_done;
    uint32_t scan;   /* where the search for QUEUED ones goes on */
    uint64_t height; /* the highest heard of */
    uint32_t node;   /* index in the cluster */
    struct apm2_panel *panel;
    uint64_t epoch;    /* of the validators that it knows */
    uint64_t heard_ms; /* the node's last word but BUSY, or when it was turned to */
    uint64_t moved_ms; /* the last batch's end */
    uint64_t shown_ms;
};

enum apm_err command_fail_detail(struct command_error *error, const struct apm2_error_detail *why)
{
    enum apm_err err = APM_ERR_FAILED;
    for (int i = 0; i < APM_ERR_END; i++) {
        if (strcmp(apm_err_name((enum apm_err)i), why->error) == 0)
            err = (enum apm_err)i;
    }
    return command_fail(error, err, "%s", why->text);
}

static bool is_ended(const struct batch *batch)
{
    return batch->state >= BATCH_FINAL;
}

/* ---- nodes ---- */

/* For who is told in the end that too few agree. */
static void note_told(struct submitter *self)
{
    for (uint32_t i = 0; self->panel != NULL && i < self->next_new; i++) {
        uint32_t n_told = is_ended(&self->batches[i]) ? 0 : apm2_panel_told(self->panel, i);
        if (n_told > self->batches[i].n_told)
            self->batches[i].n_told = n_told;
    }
}

static bool turn_to(struct submitter *self, uint32_t node, struct apm2_error_detail *why)
{
    note_told(self);
    apm2_panel_close(&self->panel);
    self->node = node;
    self->heard_ms = clock_mono_ms();
    self->epoch = apm2_cluster_epoch(self->plan->chain);
    return apm2_panel_new(self->plan->chain, doubts_place(self->plan, node),
                          self->plan->trusts_node, &self->panel, why);
}

/* Everything that is under way is sent again, oldest first. */
static void requeue_open(struct submitter *self)
{
    for (uint32_t i = 0; i < self->next_new; i++) {
        struct batch *batch = &self->batches[i];
        if (batch->state != BATCH_SENT && batch->state != BATCH_ACCEPTED)
            continue;
        batch->state = BATCH_QUEUED;
        batch->next_ms = 0;
        self->n_again++;
    }
    self->scan = 0;
}

static void turn_to_another(struct submitter *self)
{
    struct apm2_error_detail why;
    uint32_t next =
        self->plan->is_only_node ? self->node : doubts_pass_over(self->plan, self->node + 1);

    if (turn_to(self, next, &why))
        requeue_open(self);
}

/* Some may have other keys now. */
static void follow_validators(struct submitter *self)
{
    struct apm2_error_detail why;

    if (self->epoch != apm2_cluster_epoch(self->plan->chain) && turn_to(self, self->node, &why))
        requeue_open(self);
}

static enum apm_err learn(struct submitter *self, struct account *ret_account,
                          struct command_error *error)
{
    const struct submitter_plan *plan = self->plan;
    if (plan->height != 0) {
        self->height = plan->height;
        *ret_account = (struct account){.node = plan->first_node};
        return APM_OK;
    }
    enum apm_err err = account_ask(plan, ret_account, error);
    if (err != APM_OK)
        return err;
    self->height = ret_account->height;
    return APM_OK;
}

/* ---- out ---- */

static bool sign(struct submitter *self, struct batch *batch)
{
    const struct submitter_plan *plan = self->plan;
    const struct apm2_event *events[BUNDLE_EVENTS_MAX];
    MUST(batch->n_events <= BUNDLE_EVENTS_MAX);
    for (uint32_t i = 0; i < batch->n_events; i++)
        events[i] = batch->events[i].event;
    uint64_t nonce = plan->request_id == NULL
                         ? apm2_nonce()
                         : apm2_request_nonce(plan->request_id, (uint32_t)(batch - self->batches));
    batch->expiry_height = self->height + plan->expiry_heights;
    struct apm2_draft draft = {nonce, batch->expiry_height, events, batch->n_events};
    return apm2_bundle_new(plan->chain, plan->key, &draft, &batch->bundle, &batch->detail);
}

static void end(struct submitter *self, struct batch *batch, enum batch_state state)
{
    if (is_ended(batch))
        return;
    if (batch->state == BATCH_QUEUED && batch->sent_us != 0)
        self->n_again--;
    batch->state = state;
    apm2_panel_forget(self->panel, (uint32_t)(batch - self->batches));
    self->n_open--;
    self->n_done++;
    self->moved_ms = clock_mono_ms();
    /* The bytes are needed no more, the id is. */
    struct apm2_bundle *kept = realloc(batch->bundle, sizeof(*kept));
    if (kept != NULL)
        batch->bundle = kept;
}

/* False: the connection takes no more now. */
static bool send_one(struct submitter *self, uint32_t i)
{
    struct batch *batch = &self->batches[i];
    struct apm2_error_detail why;
    if (!apm2_panel_submit(self->panel, i, batch->bundle, &why))
        return false;
    if (batch->sent_us == 0)
        batch->sent_us = clock_mono_us();
    batch->state = BATCH_SENT;
    return true;
}

static bool send_again(struct submitter *self, uint64_t now_ms)
{
    uint32_t left = self->next_new;
    while (self->n_again > 0 && left-- > 0) {
        uint32_t i = self->scan;
        self->scan = (self->scan + 1) % self->next_new;
        struct batch *batch = &self->batches[i];
        if (batch->state != BATCH_QUEUED || batch->next_ms > now_ms)
            continue;
        if (!send_one(self, i)) {
            self->scan = i;
            return false;
        }
        self->n_again--;
    }
    return true;
}

static void send_new(struct submitter *self)
{
    while (self->next_new < self->n && self->n_open < self->plan->window) {
        struct batch *batch = &self->batches[self->next_new];
        if (batch->bundle == NULL && !sign(self, batch)) {
            self->next_new++;
            self->n_open++;
            end(self, batch, BATCH_REFUSED);
            continue;
        }
        if (!send_one(self, self->next_new))
            return;
        self->next_new++;
        self->n_open++;
    }
}

/* ---- in ---- */

static void put_off(struct submitter *self, struct batch *batch)
{
    uint64_t wait_ms = BUSY_MIN_MS << (batch->n_busy < 6 ? batch->n_busy : 6);
    batch->n_busy++;
    batch->state = BATCH_QUEUED;
    batch->next_ms = clock_mono_ms() + (wait_ms < BUSY_MAX_MS ? wait_ms : BUSY_MAX_MS);
    self->n_again++;
}

/* The same request of another host was ordered first, a moment ago: soon its outcome is known. */
static bool is_overtaken(const struct submitter *self, const struct batch *batch,
                         const struct apm2_reply *reply)
{
    return self->plan->request_id != NULL && batch->n_busy < OVERTAKEN_MAX &&
           strncmp(reply->detail, "REPLAYED", strlen("REPLAYED")) == 0;
}

static bool says_busy(const struct apm2_reply *reply)
{
    return strcmp(reply->error, "BUSY") == 0;
}

static void on_refused(struct submitter *self, struct batch *batch, const struct apm2_reply *reply)
{
    (void)snprintf(batch->detail.error, sizeof(batch->detail.error), "%s", reply->error);
    (void)snprintf(batch->detail.text, sizeof(batch->detail.text), "%s", reply->detail);
    if (says_busy(reply) || is_overtaken(self, batch, reply))
        put_off(self, batch);
    else
        end(self, batch, BATCH_REFUSED);
}

static void keep_lease(struct batch *batch, const struct apm2_reply *reply)
{
    struct apm2_lease lease;

    if (!apm2_reply_lease(reply, 0, &lease))
        return;
    batch->lease = mem_new(1, sizeof(lease));
    *batch->lease = lease;
}

static void on_outcome(struct submitter *self, struct batch *batch, const struct apm2_reply *reply)
{
    batch->latency_us = clock_mono_us() - batch->sent_us;
    batch->height = reply->height;
    self->height = reply->height > self->height ? reply->height : self->height;
    if (reply->height == 0) {
        end(self, batch, BATCH_EXPIRED);
        return;
    }
    if (reply->n_codes != batch->n_events)
        return; /* not an answer to what was sent */
    memcpy(batch->bundle->id, reply->bundle, sizeof(batch->bundle->id));
    batch->codes = mem_new(1, reply->n_codes);
    memcpy(batch->codes, reply->codes, reply->n_codes);
    if (self->plan->keeps_leases)
        keep_lease(batch, reply);
    end(self, batch, BATCH_FINAL);
}

/* With a request id, the outcome may be that of the bundle that made the request first. */
static bool is_of(const struct submitter *self, const struct batch *batch,
                  const struct apm2_reply *reply)
{
    return self->plan->request_id != NULL ||
           memcmp(reply->bundle, batch->bundle->id, sizeof(batch->bundle->id)) == 0;
}

static void on_reply(struct submitter *self, const struct apm2_reply *reply)
{
    /* A node that is loading says BUSY for as long as that takes, and another one may serve. */
    if (!says_busy(reply))
        self->heard_ms = clock_mono_ms();
    if (reply->request >= self->next_new)
        return;
    struct batch *batch = &self->batches[reply->request];
    /* QUEUED again: the answer to an earlier sending still settles it. */
    if (is_ended(batch) || batch->bundle == NULL ||
        (reply->kind == APM2_OUTCOME && !is_of(self, batch, reply)))
        return;
    if (reply->kind == APM2_OUTCOME)
        on_outcome(self, batch, reply);
    else if (reply->kind == APM2_ACCEPTED && batch->state == BATCH_SENT)
        batch->state = BATCH_ACCEPTED;
    else if (reply->kind == APM2_REFUSED &&
             (batch->state == BATCH_SENT || batch->state == BATCH_ACCEPTED))
        on_refused(self, batch, reply);
}

/* ---- the loop ---- */

static void show(struct submitter *self, uint64_t now_ms)
{
    if (self->plan->progress == NULL || now_ms - self->shown_ms < PROGRESS_MS)
        return;
    self->shown_ms = now_ms;
    self->plan->progress(self->plan->context, self->batches, self->n_done);
}

static void drive(struct submitter *self)
{
    while (self->n_done < self->n) {
        uint64_t now_ms = clock_mono_ms();
        if (now_ms - self->moved_ms > self->plan->timeout_ms)
            return;
        if (now_ms - self->heard_ms > SILENCE_MS)
            turn_to_another(self);
        follow_validators(self);
        if (self->panel != NULL && send_again(self, now_ms))
            send_new(self);
        struct apm2_reply reply;
        bool got = false;
        uint64_t until_ms = clock_mono_ms() + PROGRESS_MS; /* a node may reply without end */
        while (self->panel != NULL && clock_mono_ms() < until_ms &&
               apm2_panel_next(self->panel, &reply)) {
            on_reply(self, &reply);
            got = true;
        }
        show(self, now_ms);
        if (!got && self->panel != NULL)
            apm2_panel_wait(self->panel, self->n_again > 0 ? POLL_MS : POLL_MS * 5);
    }
}

static void count(const struct batch *batch, struct submit_totals *totals)
{
    switch (batch->state) {
    case BATCH_QUEUED:
    case BATCH_SENT:
    case BATCH_ACCEPTED:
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

enum apm_err submitter_run(const struct submitter_plan *plan, const struct batches *batches,
                           struct submit_totals *ret_totals, struct command_error *ret_error)
{
    struct submitter self = {.plan = plan, .batches = batches->list, .n = batches->n};
    struct apm2_error_detail why;
    uint64_t began_us = clock_mono_us();
    struct account account;
    enum apm_err err = learn(&self, &account, ret_error);
    if (err != APM_OK)
        return err;
    uint32_t first = plan->is_only_node ? account.node : doubts_pass_over(plan, account.node);
    if (!doubts_is_member(plan, first))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s is no validator, and only validators take events: name another "
                            "one with --node",
                            plan->cluster->nodes[first].name);
    if (!turn_to(&self, first, &why))
        return command_fail_detail(ret_error, &why);

    struct doubts before = doubts_of(plan);
    self.moved_ms = clock_mono_ms();
    drive(&self);
    doubts_tell(plan, &before);
    note_told(&self);
    apm2_panel_close(&self.panel);

    struct submit_totals totals = {.elapsed_us = clock_mono_us() - began_us};
    for (uint32_t i = 0; i < batches->n; i++) {
        if (!is_ended(&batches->list[i]))
            batches->list[i].state = BATCH_UNDECIDED;
        count(&batches->list[i], &totals);
    }
    *ret_totals = totals;
    return APM_OK;
}
