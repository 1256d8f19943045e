/* The way out: signing, the chain's height, and sending in the order of the requests. */
#include "services/libapm2/request.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/descriptors.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/event/pruned_refusal.h"
#include "services/libapm2/inquiry.h"
#include "services/libapm2/merge.h"
#include "services/libapm2/opinion.h"
#include "services/libapm2/take_rules.h"

#define NO_ACTOR_TEXT "the key belongs to no actor of this cluster"
#define DESCRIPTORS_TO_CONNECT 2u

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
    requests->line.n_urgent += has_flag(request, REQUEST_URGENT) ? one : 0;
}

/* `list` may be NULL. */
static void move(struct request *request, enum request_state state, struct list *list)
{
    struct engine *engine = request->task.engine;

    if (engine->requests.n_owed == 0)
        engine->failover.heard_ms = clock_boot_ms();
    count(request, -1);
    request->state = state;
    count(request, 1);
    if (request->is_under_way && !is_owed(request)) {
        request->is_under_way = false;
        engine->requests.line.n_under_way--;
    }
    list_remove(&request->link);
    if (list != NULL)
        list_append(list, &request->link);
}

static uint64_t overdue_ms(const struct request *request)
{
    if (has_flag(request, REQUEST_BULK) || !is_owed(request))
        return CLOCK_NEVER;
    return request->since_ms +
           (has_flag(request, REQUEST_URGENT) ? RETRY_SILENCE_MS : RETRY_PATIENCE_MS);
}

static void put_in_line(struct request *request)
{
    move(request, REQUEST_UNSENT, &request->task.engine->requests.unsent);
    task_at(&request->task, overdue_ms(request));
}

void request_end(struct request *request, enum apm2_fate fate)
{
    request->receipt.fate = fate;
    apm2_panel_forget(request->task.engine->panel, request->entry.number);
    move(request, REQUEST_DONE, NULL);
    task_cancel(&request->task);
    task_soon(request->owner);
}

static void refuse(struct request *request, const struct apm2_error_detail *why)
{
    request->receipt.detail = *why;
    request_end(request, APM2_FATE_REFUSED);
}

void request_pause(struct request *request, uint64_t pause_ms)
{
    request->resume_ms = clock_boot_ms() + pause_ms;
    move(request, REQUEST_PAUSED, &request->task.engine->requests.sent);
    task_at(&request->task, request->resume_ms);
}

static void take_number(struct request *request)
{
    struct engine_requests *requests = &request->task.engine->requests;

    request->entry.number = ++requests->last_number;
    number_map_add(&requests->by_number, &request->entry);
}

static void drop_number(struct request *request)
{
    struct engine *engine = request->task.engine;

    if (request->state != REQUEST_DONE)
        apm2_panel_forget(engine->panel, request->entry.number);
    number_map_remove(&engine->requests.by_number, &request->entry);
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
    request->bundle = NULL;
    request->receipt = (struct apm2_receipt){.detail = request->receipt.detail};
    drop_number(request); /* late refusals are about the old bundle */
    take_number(request);
    move(request, REQUEST_NEW, NULL);
    task_cancel(&request->task);
    task_at(&request->task, clock_boot_ms() + pause_ms);
}

static enum refusal_rule refusal_rule_of(const struct request *request)
{
    if (request->confirms_refusal)
        return REFUSAL_CONFIRMED;
    return request->task.engine->is_only_node ? REFUSAL_OF_FIRST : REFUSAL_CONFIRMED_IF_POSSIBLE;
}

/* ---- signing ---- */

void request_sign(struct request *request, uint64_t now_ms)
{
    struct engine *engine = request->task.engine;
    struct apm2_error_detail why;

    while (request->own_event != NULL && !has_flag(request, REQUEST_NAMED) && request->nonce == 0)
        request->nonce = apm2_nonce();
    const struct apm2_draft draft = {request->nonce, engine->height.newest + engine->expiry_heights,
                                     request->events, request->n_events};
    if (!apm2_bundle_new(engine->cluster, &engine->key.key, &draft, &request->bundle, &why)) {
        refuse(request, &why);
        return;
    }
    request->n_signatures++;
    request->key_changes = engine->key.n_changes;
    request->receipt.is_signed = true;
    request->receipt.expiry_height = draft.expiry_height;
    memcpy(request->receipt.bundle, request->bundle->id, APM2_HASH_BYTES);
    request->began_ms = request->since_ms = now_ms;
    request->signed_ms = has_flag(request, REQUEST_NAMED) ? 0 : now_ms;
    request->is_under_way = request->state == REQUEST_GATHERED || request->carries != NULL;
    engine->requests.line.n_under_way += request->is_under_way;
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
    move(request, REQUEST_MERGED, NULL);
}

void request_unsign(struct request *request)
{
    request->n_signatures--;
    request->receipt = (struct apm2_receipt){.fate = APM2_FATE_OPEN};
    move(request, REQUEST_NEW, NULL);
    task_soon(&request->task);
}

static void sign(struct request *request, uint64_t now_ms)
{
    if (!merge_takes(request)) {
        request_sign(request, now_ms);
        return;
    }
    request->since_ms = now_ms;
    move(request, REQUEST_GATHERED, &request->task.engine->requests.gathered);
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

static bool learn_height(struct engine *engine, struct apm2_error_detail *ret_detail)
{
    struct engine_height *height = &engine->height;

    if (height->question->answer == NULL) {
        engine->failover.has_refused = true;
        request_explain(height->question, ret_detail);
        return false;
    }
    json_t *body = answer_read(height->question->answer);
    uint64_t told = (uint64_t)json_integer_value(json_object_get(body, "height"));
    bool is_actor = json_is_true(json_object_get(body, "known"));
    json_decref(body);
    height->newest = told > height->agreed ? told : height->agreed;
    height->told_ms = is_actor ? clock_boot_ms() : 0;
    engine->failover.has_refused |= !is_actor;
    return is_actor || apm2_fail(ret_detail, APM_ERR_DENIED, NO_ACTOR_TEXT);
}

/* One node's refusal to tell the height settles nothing, unless the caller has named that node. The
 * bundle is signed with the last agreed height, and the validators judge it. */
static void height_step(struct task *task, uint64_t now_ms)
{
    struct engine *engine = task->engine;
    struct engine_height *height = &engine->height;
    const struct list *waiting = &engine->requests.unsigned_ones;
    struct apm2_error_detail why;
    char actor[2 * APM2_HASH_BYTES + 1];

    if (height->question == NULL && waiting->first != NULL) {
        hex_encode(apm2_key_public(&engine->key.key), APM2_HASH_BYTES, actor);
        height->question = request_question_json(
            task, "account", json_pack("{s:s}", "actor", actor), REQUEST_URGENT);
    }
    if (!request_is_done(height->question))
        return;
    bool is_known = learn_height(engine, &why);
    request_free(&height->question);
    while (waiting->first != NULL) {
        struct request *request = OWNER_OF(waiting->first, struct request, link);
        request->is_actor_doubted |= !is_known;
        if (is_known || refusal_rule_of(request) != REFUSAL_OF_FIRST)
            sign(request, now_ms);
        else
            refuse(request, &why);
    }
}

/* Each turn of the thread ends with requests_flush, when the other steps have added theirs. */
static void departure_step(struct task *task, uint64_t now_ms)
{
    (void)task, (void)now_ms;
}

void requests_init(struct engine *engine, const struct apm2_setup *setup)
{
    engine->requests.departure = (struct task){.engine = engine, .step = departure_step};
    engine->height = (struct engine_height){.task = {.engine = engine, .step = height_step},
                                            .newest = setup->height,
                                            .told_ms = setup->knows_height ? clock_boot_ms() : 0};
}

/* ---- sending ---- */

static bool transmit(struct request *request, struct apm2_error_detail *ret_detail)
{
    struct engine *engine = request->task.engine;
    const struct panel_request message = {
        .number = request->entry.number,
        .bundle = request->bundle,
        .verb = request->verb,
        .args = request->args,
        .refusal_rule = refusal_rule_of(request),
        .signed_ms = request->signed_ms,
        .seat = request->seat,
        .is_shown_early = request->carries != NULL && request->n_events >= MERGE_CROWD,
    };

    if (!panel_send(engine->panel, &message, ret_detail))
        return false;
    if (request->receipt.sent_us == 0)
        request->receipt.sent_us = clock_mono_us();
    if (request->carries != NULL)
        merge_note_sent(request->carries);
    if (request->verb != NULL)
        request->key_changes = engine->signed_in;
    move(request, REQUEST_SENT, &engine->requests.sent);
    return true;
}

void requests_flush(struct engine *engine)
{
    struct engine_requests *requests = &engine->requests;

    merge_flush(engine);
    while (requests->unsent.first != NULL &&
           transmit(OWNER_OF(requests->unsent.first, struct request, link), &requests->send_error))
        requests->send_error.error[0] = 0;
}

const struct apm2_receipt *request_receipt(struct request *request)
{
    uint32_t n_told = request->state != REQUEST_DONE
                          ? apm2_panel_told(request->task.engine->panel, request->entry.number)
                          : 0;

    if (n_told > request->receipt.n_told)
        request->receipt.n_told = n_told;
    if (request->merge != NULL)
        merge_inform(request);
    return &request->receipt;
}

void requests_send_again(struct engine *engine)
{
    struct engine_requests *requests = &engine->requests;
    uint64_t now_ms = clock_boot_ms();

    /* Those that never left go behind those that did. */
    while (requests->unsent.first != NULL)
        list_append(&requests->sent, requests->unsent.first);
    for (struct list_link *link = requests->sent.first, *next; link != NULL; link = next) {
        struct request *request = OWNER_OF(link, struct request, link);
        next = link->next;
        (void)request_receipt(request);
        request->since_ms = now_ms;
        if (has_flag(request, REQUEST_ONCE))
            request_end(request, APM2_FATE_OPEN);
        else if (request->state != REQUEST_PAUSED)
            put_in_line(request);
    }
}

static void begin(struct request *request, uint64_t now_ms)
{
    if (request->verb == NULL) {
        sign_when_height_is_known(request, now_ms);
    } else if (has_flag(request, REQUEST_CONFIRMED)) {
        request->inquiry = inquiry_start(
            &request->task, &(struct inquiry_plan){.verb = request->verb, .args = request->args});
        move(request, REQUEST_INQUIRING, NULL);
    } else if (!has_flag(request, REQUEST_ONCE)) {
        request->since_ms = now_ms;
        put_in_line(request);
    } else if (!transmit(request, NULL)) {
        request_end(request, APM2_FATE_OPEN);
    }
}

static void take_finding(struct request *request)
{
    struct finding *finding = inquiry_finding(request->inquiry);
    bool is_refused = finding->refusal.error[0] != 0;

    request->receipt.detail = finding->refusal;
    *(is_refused ? &request->refusal : &request->answer) = finding->text;
    finding->text = NULL;
    inquiry_free(&request->inquiry);
    request_end(request, is_refused ? APM2_FATE_REFUSED : APM2_FATE_FINAL);
}

static void step(struct task *task, uint64_t now_ms)
{
    struct request *request = OWNER_OF(task, struct request, task);

    if (request->state == REQUEST_NEW)
        begin(request, now_ms);
    if (request->inquiry != NULL && inquiry_end(request->inquiry) == APM2_READ_CONFIRMED)
        take_finding(request);
    if (request->state == REQUEST_PAUSED && now_ms >= request->resume_ms)
        put_in_line(request);
    if (request->state == REQUEST_PAUSED)
        task_at(task, request->resume_ms);
    if (now_ms >= overdue_ms(request)) {
        task->engine->failover.is_failing = true;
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
    request->began_ms = clock_boot_ms();
    take_number(request);
    task_soon(&request->task);
    return request;
}

struct request *request_question(struct task *owner, const char *verb, const char *args,
                                 unsigned flags)
{
    struct request *request = new_request(owner, flags);

    request->verb = mem_strdup(verb);
    request->args = args != NULL ? mem_strdup(args) : NULL;
    return request;
}

struct request *request_question_json(struct task *owner, const char *verb, json_t *args,
                                      unsigned flags)
{
    struct request *request = request_question(owner, verb, NULL, flags);

    request->args = json_dumps(args, JSON_COMPACT);
    MUST(request->args != NULL);
    json_decref(args);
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

struct request *request_event(struct task *owner, struct apm2_event *event, unsigned flags)
{
    const struct apm2_event *events[] = {event};
    const struct apm2_submission submission = {events, 1, 0, false};
    struct request *request = request_bundle(owner, &submission, flags);

    request->own_event = event;
    request->own_type = apm2_event_type(event);
    if (merge_takes(request)) { /* at once, so that the thread is woken only for the whole bundle */
        task_cancel(&request->task);
        sign_when_height_is_known(request, request->began_ms);
    }
    return request;
}

struct request *request_refused(struct task *owner, const struct apm2_error_detail *why)
{
    struct request *request = new_request(owner, 0);

    refuse(request, why);
    return request;
}

void request_free(struct request **request)
{
    struct request *self = *request;
    if (self == NULL)
        return;

    if (self->merge != NULL)
        merge_leave(self);
    drop_number(self);
    move(self, REQUEST_DONE, NULL);
    task_cancel(&self->task);
    inquiry_free(&self->inquiry);
    apm2_event_free(&self->own_event);
    free((void *)self->events);
    free(self->bundle);
    free(self->verb);
    free(self->args);
    free(self->answer);
    free(self->refusal);
    free(self->page);
    free(self->codes);
    free(self);
    *request = NULL;
}

/* ---- what to tell the caller ---- */

void outcome_explain(uint8_t code, const struct apm2_lease *lease,
                     struct apm2_error_detail *ret_detail)
{
    if (code == OUTCOME_NO_RIGHT)
        lease = NULL;
    (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s", outcome_name(code));
    (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s%s%s", outcome_text(code),
                   lease != NULL ? ", to " : "", lease != NULL ? lease->holder : "");
}

void requests_explain_unsent(const struct engine *engine, struct apm2_error_detail *ret_detail)
{
    /* libzmq keeps quiet when it gets no descriptor for a connection. */
    if (strcmp(engine->requests.send_error.error, apm_err_name(APM_ERR_NO_DESCRIPTORS)) == 0 ||
        !descriptors_are_free(DESCRIPTORS_TO_CONNECT))
        (void)apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS, NO_DESCRIPTOR_TEXT);
    else if (engine->is_only_node && panel_shape(engine->panel).n_seats == 1)
        (void)apm2_fail(ret_detail, APM_ERR_UNREACHABLE,
                        "the node does not answer: it is down, or has newer keys than are known "
                        "here");
    else
        (void)apm2_fail(ret_detail, APM_ERR_UNREACHABLE,
                        "no node lets this client in: they are down, or all have newer keys than "
                        "are known here. Then type: apm2 --cluster GENESIS consensus find HOST");
}

static void explain_open(struct request *request, struct apm2_error_detail *ret_detail)
{
    const struct apm2_receipt *receipt = request_receipt(request);

    if (request->inquiry != NULL)
        inquiry_explain(request->inquiry, ret_detail);
    else if (strcmp(receipt->detail.error, apm_err_name(APM_ERR_UNDECIDED)) == 0 &&
             request_is_done(request))
        *ret_detail = receipt->detail;
    else if (receipt->n_told > 0)
        (void)apm2_fail(ret_detail, APM_ERR_UNDECIDED, TOO_FEW_TEXT);
    else if (request->verb == NULL && request_was_sent(request))
        (void)apm2_fail(ret_detail, APM_ERR_UNDECIDED,
                        pruned_refusal_read(receipt->detail.text, &(uint64_t){0})
                            ? receipt->detail.text
                            : NULL);
    else if (receipt->detail.error[0] != 0)
        *ret_detail = receipt->detail;
    else if (request_was_sent(request) || request->state == REQUEST_NEW ||
             request->state == REQUEST_GATHERED)
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, NO_ANSWER_TEXT);
    else
        requests_explain_unsent(request->task.engine, ret_detail);
}

void request_explain(struct request *request, struct apm2_error_detail *ret_detail)
{
    const struct apm2_receipt *receipt = &request->receipt;
    struct request *height = request->task.engine->height.question;

    switch (receipt->fate) {
    case APM2_FATE_OPEN:
        explain_open(request->state == REQUEST_UNSIGNED && height != NULL ? height : request,
                     ret_detail);
        return;
    case APM2_FATE_FINAL:
        outcome_explain(receipt->code, receipt->has_lease ? &receipt->lease : NULL, ret_detail);
        if (receipt->note[0] != 0)
            (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s", receipt->note);
        return;
    case APM2_FATE_EXPIRED:
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, "expired before it was ordered");
        return;
    case APM2_FATE_REFUSED:
        if ((request->confirms_refusal || request->is_actor_doubted) &&
            take_refusal_outcome(receipt->detail.text) == OUTCOME_UNKNOWN_ACTOR)
            (void)apm2_fail(ret_detail, APM_ERR_DENIED, NO_ACTOR_TEXT);
        else
            *ret_detail = receipt->detail;
        return;
    }
}
