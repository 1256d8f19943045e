/* The way out: signing and sending in the order of the requests. */
#include "services/libapm2/engine/request.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/event/lease_id.h"
#include "services/libapm2/engine/merge.h"
#include "services/libapm2/base/failure.h"

static bool has_flag(const struct request *request, enum request_flag flag)
{
    return (request->flags & flag) != 0;
}

static bool is_owed(const struct request *request)
{
    return request->state >= REQUEST_UNSENT && request->state < REQUEST_DONE &&
           !has_flag(request, REQUEST_ONCE);
}

/* `change` is 1 when it enters its state, and -1 when it leaves it. */
static void count(const struct request *request, int change)
{
    struct engine_requests *requests = &request->task.engine->requests;
    uint32_t one = (uint32_t)change;

    requests->n_owed += is_owed(request) ? one : 0;
    requests->line.n_merged += request->state == REQUEST_MERGED ? one : 0;
    if (request->state != REQUEST_GATHERED)
        return;
    requests->line.n_waiting += one;
    requests->line.n_urgent += request_is_priority(request) ? one : 0;
}

/* `list` may be nullptr. */
static void move(struct request *request, enum request_state state, struct list *list)
{
    struct engine *engine = request->task.engine;

    if (engine->requests.n_owed == 0)
        engine->failover.heard_ms = io_now_ms();
    count(request, -1);
    request->state = state;
    count(request, 1);
    if (request->is_under_way && !is_owed(request)) {
        request->is_under_way = false;
        engine->requests.line.n_under_way--;
    }
    if (request->is_in_window && !is_owed(request)) {
        request->is_in_window = false;
        window_on_abandoned(&engine->requests.window, request->began_ms, io_now_ms());
        engine->requests.window.n_used -= window_places(request->n_events);
        if (engine->requests.is_backlogged)
            task_soon(&engine->requests.departure);
    }
    list_remove(&request->link);
    if (list != nullptr)
        list_append(list, &request->link);
}

static uint64_t overdue_ms(const struct request *request)
{
    if (has_flag(request, REQUEST_BULK) || !is_owed(request))
        return CLOCK_NEVER;
    return request->since_ms + engine_allowance_ms(request->task.engine) +
           (has_flag(request, REQUEST_URGENT) ? RETRY_SILENCE_MS : RETRY_PATIENCE_MS);
}

static void put_in_line(struct request *request)
{
    move(request, REQUEST_UNSENT, &request->task.engine->requests.unsent);
    request->task.engine->requests.has_unsent_renewal |= request_is_priority(request);
    task_at(&request->task, overdue_ms(request));
}

void request_end(struct request *request, enum apm2_fate fate)
{
    request->receipt.fate = fate;
    apm2_panel_forget(request->task.engine->panel, request->entry.key);
    move(request, REQUEST_DONE, nullptr);
    task_cancel(&request->task);
    task_soon(request->owner);
}

void request_refuse(struct request *request, const struct apm2_error_detail *why)
{
    request->receipt.detail = *why;
    request_end(request, APM2_FATE_REFUSED);
}

void request_pause(struct request *request, uint64_t pause_ms)
{
    request->resume_ms = io_now_ms() + pause_ms;
    move(request, REQUEST_PAUSED, &request->task.engine->requests.sent);
    task_at(&request->task, request->resume_ms);
}

static void take_number(struct request *request)
{
    struct engine_requests *requests = &request->task.engine->requests;

    request->entry.key = ++requests->last_number;
    hash_table_add(&requests->by_number, &request->entry);
}

static void drop_number(struct request *request)
{
    struct engine *engine = request->task.engine;

    if (request->state != REQUEST_DONE)
        apm2_panel_forget(engine->panel, request->entry.key);
    hash_table_remove(&engine->requests.by_number, &request->entry);
}

void request_lease_id(const struct request *request, uint8_t ret_id[APM2_HASH_BYTES])
{
    struct hash id;

    memcpy(id.b, request->receipt.bundle, sizeof(id.b));
    id = lease_id(&id, request->receipt.position);
    memcpy(ret_id, id.b, sizeof(id.b));
}

void request_sign_again(struct request *request, uint64_t pause_ms)
{
    uint8_t id[APM2_HASH_BYTES];

    request_lease_id(request, id);
    engine_disown(request->task.engine, id);
    free(request->bundle);
    request->bundle = nullptr;
    request->receipt = (struct apm2_receipt){.detail = request->receipt.detail};
    drop_number(request); /* late refusals are about the old bundle */
    take_number(request);
    move(request, REQUEST_NEW, nullptr);
    task_cancel(&request->task);
    task_at(&request->task, io_now_ms() + pause_ms);
}

static enum refusal_rule refusal_rule_of(const struct request *request)
{
    return request->task.engine->is_only_node && !request->confirms_refusal ? REFUSAL_OF_FIRST
                                                                            : REFUSAL_CONFIRMED;
}

/* ---- signing ---- */

/* A caller of bulk requests has a window of its own. */
static bool needs_window(const struct request *request)
{
    return !request_is_priority(request) && !has_flag(request, REQUEST_BULK);
}

static uint64_t choose_expiry(const struct request *request)
{
    const struct engine *engine = request->task.engine;
    const uint64_t stride =
        bundle_request_stride(apm2_cluster_limits(engine->cluster).expiry_heights_max);
    const uint64_t height = engine->height.newest + engine->expiry_heights;

    /* The request id then lasts, unless the user's own expiry is too short to choose from. A bundle
     * that is signed again needs other bytes (request_settle). */
    if (!has_flag(request, REQUEST_NAMED) || engine->expiry_heights < 8 * stride)
        return height;
    return (height / stride - request->n_signatures % 4) * stride;
}

void request_sign(struct request *request, uint64_t now_ms)
{
    struct engine *engine = request->task.engine;
    struct apm2_error_detail why;

    while (request->own_event != nullptr && !has_flag(request, REQUEST_NAMED) &&
           request->nonce == 0)
        request->nonce = apm2_nonce();
    const struct apm2_draft draft = {request->nonce, choose_expiry(request), request->events,
                                     request->n_events};
    if (!apm2_bundle_new(engine->cluster, &engine->key.key, &draft, &request->bundle, &why)) {
        request_refuse(request, &why);
        return;
    }
    request->n_signatures++;
    request->key_changes = engine->key.n_changes;
    request->receipt.is_signed = true;
    request->receipt.expiry_height = draft.expiry_height;
    memcpy(request->receipt.bundle, request->bundle->id, APM2_HASH_BYTES);
    request->began_ms = request->since_ms = now_ms;
    request->signed_ms = has_flag(request, REQUEST_NAMED) ? 0 : now_ms;
    request->is_under_way = request->state == REQUEST_GATHERED || request->carries != nullptr;
    engine->requests.line.n_under_way += request->is_under_way;
    request->is_in_window = needs_window(request);
    if (request->is_in_window)
        engine->requests.window.n_used += window_places(request->n_events);
    put_in_line(request);
}

void request_join(struct request *request, const struct request *carrier, uint32_t position)
{
    request->n_signatures++;
    request->key_changes = carrier->key_changes;
    request->began_ms = carrier->began_ms;
    request->receipt = carrier->receipt;
    request->receipt.fate = APM2_FATE_OPEN;
    request->receipt.position = position;
    move(request, REQUEST_MERGED, nullptr);
}

void request_unsign(struct request *request)
{
    request->n_signatures--;
    request->receipt = (struct apm2_receipt){.fate = APM2_FATE_OPEN};
    move(request, REQUEST_NEW, nullptr);
    task_soon(&request->task);
}

static void sign(struct request *request, uint64_t now_ms)
{
    struct engine_requests *requests = &request->task.engine->requests;
    bool must_wait =
        needs_window(request) && (requests->is_backlogged || !window_is_open(&requests->window));

    if (!merge_takes(request) && !must_wait) {
        request_sign(request, now_ms);
        return;
    }
    request->since_ms = now_ms;
    move(request, REQUEST_GATHERED,
         request_is_priority(request) ? &requests->renewals : &requests->gathered);
    merge_greet(request->task.engine, now_ms);
}

/* A bundle's expiry counts from the chain's height, which may have moved without us. */
static void sign_when_height_is_known(struct request *request, uint64_t now_ms)
{
    struct engine *engine = request->task.engine;
    uint64_t told_ms = engine->height.told_ms;
    bool is_recent = engine->has_fixed_expiry || has_flag(request, REQUEST_URGENT) ||
                     now_ms < told_ms + retry_height_age_ms(engine->expiry_heights);

    if (told_ms != 0 && is_recent) {
        sign(request, now_ms);
        return;
    }
    move(request, REQUEST_UNSIGNED, &engine->requests.unsigned_ones);
    task_soon(&engine->height.task);
}

/* The validators judge a bundle of a key that seems unknown, unless the caller has named one node.
 */
void request_proceed(struct request *request, bool is_actor_known, uint64_t now_ms)
{
    struct apm2_error_detail why;

    request->is_actor_doubted |= !is_actor_known;
    if (is_actor_known || refusal_rule_of(request) != REFUSAL_OF_FIRST) {
        sign(request, now_ms);
        return;
    }
    (void)apm2_fail(&why, APM_ERR_DENIED, NO_ACTOR_TEXT);
    request_refuse(request, &why);
}

/* Each turn of the thread ends with requests_flush, when the other steps have added theirs. */
static void departure_step(struct task *task, uint64_t now_ms)
{
    (void)task, (void)now_ms;
}

void requests_init(struct engine *engine)
{
    engine->requests.departure = (struct task){.engine = engine, .step = departure_step};
    engine->requests.window.size = WINDOW_INITIAL;
}

/* ---- sending ---- */

bool request_send(struct request *request)
{
    struct engine *engine = request->task.engine;
    const struct panel_request message = {
        .number = request->entry.key,
        .bundle = request->bundle,
        .verb = request->verb,
        .args = request->args,
        .report = request->report,
        .read = request->read,
        .refusal_rule = refusal_rule_of(request),
        .signed_ms = request->signed_ms,
        .peer = has_flag(request, REQUEST_ONCE) ? request->peer : engine_peers(engine)->first,
        .is_urgent = request_is_priority(request),
        .may_defer = true,
        .may_take_shortcut = true,
    };

    if (!panel_send(engine->panel, &message, nullptr))
        return false;
    request->moved_bytes = engine_peers(engine)->by_peer[message.peer]->moved_bytes;
    if (request->receipt.sent_us == 0)
        request->receipt.sent_us = io_now_us();
    if (request->carries != nullptr)
        merge_note_sent(request->carries);
    if (request->verb != nullptr)
        request->key_changes = engine->signed_in;
    move(request, REQUEST_SENT, has_flag(request, REQUEST_ONCE) ? nullptr : &engine->requests.sent);
    return true;
}

void requests_flush(struct engine *engine)
{
    struct engine_requests *requests = &engine->requests;

    merge_flush(engine);
    while (requests->unsent.first != nullptr &&
           request_send(OWNER_OF(requests->unsent.first, struct request, link)))
        continue;
    /* A connection that was closed for the node's limit opens for a renewal. */
    requests->has_unsent_renewal &= requests->unsent.first != nullptr;
    if (requests->has_unsent_renewal)
        (void)link_open(engine_peers(engine)->by_peer[engine_peers(engine)->first], true, nullptr);
}

const struct apm2_receipt *request_receipt(struct request *request)
{
    uint32_t n_told = request->state != REQUEST_DONE
                          ? apm2_panel_told(request->task.engine->panel, request->entry.key)
                          : 0;

    if (n_told > request->receipt.n_told)
        request->receipt.n_told = n_told;
    if (request->merge != nullptr)
        merge_inform(request);
    return &request->receipt;
}

void requests_send_again(struct engine *engine)
{
    struct engine_requests *requests = &engine->requests;
    uint64_t now_ms = io_now_ms();

    /* Those that never left go behind those that did. */
    list_append_all(&requests->sent, &requests->unsent);
    for (struct list_link *link = requests->sent.first, *next; link != nullptr; link = next) {
        struct request *request = OWNER_OF(link, struct request, link);
        next = link->next;
        (void)request_receipt(request);
        request->since_ms = now_ms;
        if (request->state != REQUEST_PAUSED)
            put_in_line(request);
    }
}

static void begin(struct request *request, uint64_t now_ms)
{
    if (request->verb == nullptr) {
        sign_when_height_is_known(request, now_ms);
        return;
    }
    request->since_ms = now_ms;
    put_in_line(request);
}

/* A small bundle does not wait behind a transfer, because another node can take it at once. */
static bool is_travelling(const struct request *request)
{
    const struct engine *engine = request->task.engine;
    const struct link *first = engine_peers(engine)->by_peer[engine_peers(engine)->first];

    if (request->state != REQUEST_SENT)
        return false;
    if (request->verb != nullptr || engine_peers(engine)->n == 1)
        return !has_flag(request, REQUEST_URGENT) &&
               link_may_carry_answer(first, request->moved_bytes);
    return panel_awaits_copy(engine->panel, request->entry.key);
}

static void step(struct task *task, uint64_t now_ms)
{
    struct request *request = OWNER_OF(task, struct request, task);

    if (request->state == REQUEST_NEW)
        begin(request, now_ms);
    if (request->state == REQUEST_PAUSED && now_ms >= request->resume_ms)
        put_in_line(request);
    if (request->state == REQUEST_PAUSED)
        task_at(task, request->resume_ms);
    if (now_ms >= overdue_ms(request)) {
        task->engine->failover.is_failing |= !is_travelling(request);
        request->since_ms = now_ms;
    }
    task_at(task, overdue_ms(request));
}

/* ---- life ---- */

static struct request *new_request(struct task *owner, unsigned flags)
{
    struct request *request = mem_new(1, sizeof(*request));

    request->task = (struct task){.engine = owner->engine, .step = step};
    request->owner = owner;
    request->flags = flags;
    request->confirms_refusal = has_flag(request, REQUEST_CONFIRMED);
    request->began_ms = io_now_ms();
    take_number(request);
    if (!has_flag(request, REQUEST_ONCE))
        task_soon(&request->task);
    return request;
}

struct request *request_question(struct task *owner, const char *verb, const char *args)
{
    struct request *request = new_request(owner, 0);

    request->verb = mem_strdup(verb);
    request->args = args != nullptr ? mem_strdup(args) : nullptr;
    return request;
}

struct request *request_for_peer(struct task *owner, uint32_t peer, const char *verb, char *args)
{
    struct request *request = new_request(owner, REQUEST_ONCE);

    request->peer = peer;
    request->verb = mem_strdup(verb);
    request->args = args;
    return request;
}

struct request *request_delegated(struct task *owner, const char *verb,
                                  struct request_delegate *delegate)
{
    struct request *request = request_for_peer(owner, PEER_NONE, verb, nullptr);

    request->state = REQUEST_DELEGATED;
    request->delegate = delegate;
    return request;
}

struct request *request_bundle(struct task *owner, const struct apm2_submission *submission,
                               unsigned flags)
{
    struct request *request = new_request(owner, flags);

    request->events = mem_new(submission->n_events, sizeof(const struct apm2_event *));
    for (uint32_t i = 0; i < submission->n_events; i++)
        request->events[i] = submission->events[i];
    request->n_events = submission->n_events;
    request->nonce = submission->nonce;
    return request;
}

struct request *request_event(struct task *owner, struct apm2_event *event, const char *request_id,
                              unsigned flags)
{
    const struct apm2_event *events[] = {event};
    const struct apm2_submission submission = {events, 1, 0, false};
    struct request *request = request_bundle(owner, &submission, flags);

    request->own_event = event;
    request->own_type = apm2_event_type(event);
    if (event_renews((enum event_type)request->own_type))
        request->flags |= REQUEST_RENEWAL;
    if (request_id != nullptr) {
        request->flags |= REQUEST_NAMED;
        request->nonce = apm2_request_nonce(request_id, 0);
    }
    /* At once, so that the thread is woken only when something can leave. */
    if (merge_takes(request) || (needs_window(request) && owner->engine->requests.is_backlogged)) {
        task_cancel(&request->task);
        sign_when_height_is_known(request, request->began_ms);
    }
    return request;
}

struct request *request_refused(struct task *owner, const struct apm2_error_detail *why)
{
    struct request *request = new_request(owner, 0);

    request_refuse(request, why);
    return request;
}

void request_free(struct request **request)
{
    struct request *self = *request;
    if (self == nullptr)
        return;

    if (self->merge != nullptr)
        merge_leave(self);
    drop_number(self);
    move(self, REQUEST_DONE, nullptr);
    task_cancel(&self->task);
    if (self->delegate != nullptr)
        self->delegate->release(self->delegate);
    apm2_event_free(&self->own_event);
    free((void *)self->events);
    free(self->bundle);
    free(self->verb);
    free(self->args);
    free(self->answer);
    free(self->refusal);
    free(self->typed);
    free(self->codes);
    free(self);
    *request = nullptr;
}
