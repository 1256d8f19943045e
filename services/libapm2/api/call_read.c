/* Calls that read: a question, a list or a record, confirmed as far as the caller wants. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/buf.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/api/object_standing.h"
#include "services/libapm2/confirm/quorum_read.h"
#include "services/libapm2/confirm/listing.h"
#include "services/libapm2/confirm/object_pages.h"
#include "services/libapm2/base/failure.h"

constexpr unsigned RECORD_TIMEOUT_MS = 10000;
constexpr unsigned RECORD_EVERY_MS = 100; /* while it does not exist */
constexpr unsigned OBJECTS_TIMEOUT_MS = 30000;
#define MARK_BYTES_MAX (8u * KIB)

struct call_read {
    char verb[ID_BYTES_MAX + 1];
    char *args;
    bool asks_one, is_list, is_for_command;
    uint64_t timeout_ms;              /* for one answer, or one page */
    uint64_t again_ms, wait_until_ms; /* for a record */

    /* One of these, or the call's request, is under way. */
    struct quorum_read *quorum;
    struct listing *listing;
    uint64_t n_pages, n_rows;

    enum apm2_read_end end;
    char *refusal;
    struct listing *listed; /* done, for the command */
    size_t cursor;          /* in it */

    bool is_stale; /* a list of objects that needs no quorum shows them as they are stored */
    struct object_standing standing;
};

static struct call_read *read_of(const struct apm2_call *call)
{
    return call->state;
}

static void release(struct apm2_call *call)
{
    listing_free(&read_of(call)->listed);
    object_standing_release(&read_of(call)->standing);
    free(read_of(call)->args);
    free(read_of(call)->refusal);
}

static void stop(struct apm2_call *call)
{
    quorum_read_free(&read_of(call)->quorum);
    listing_free(&read_of(call)->listing);
}

/* ---- results ---- */

/* Appends to the object, so that these members win over any that a node has sent. Takes the text.
 */
static char *mark(const struct engine *engine, char *json, bool is_confirmed)
{
    const struct apm2_cluster *cluster = engine->cluster;
    size_t size = strlen(json);
    uint32_t n_doubted = 0;
    struct buf members;

    while (size > 0 && strchr(" \t\r\n", json[size - 1]) != nullptr)
        size--;
    if (size < 2 || json[size - 1] != '}')
        return json;
    buf_init(&members, MARK_BYTES_MAX);
    buf_text(&members, json[size - 2] == '{' ? "\"confirmed\":" : ",\"confirmed\":");
    buf_text(&members, is_confirmed ? "true" : "false");
    for (uint32_t i = 0; i < cluster->members.n; i++) {
        if (!cluster->is_doubted[i])
            continue;
        buf_text(&members, n_doubted++ == 0 ? ",\"contradicted_by\":[" : ",");
        buf_json_string(&members, log_text(cluster->members.cards[i].id));
    }
    buf_text(&members, n_doubted > 0 ? "]}" : "}");
    json = mem_resize(json, size + members.size);
    memcpy(json + size - 1, buf_str(&members), members.size + 1);
    buf_release(&members);
    return json;
}

/* Takes the text, which is nullptr after a failure. A record that is still to come is asked for
 * again.
 */
static void end_read(struct apm2_call *call, char *json, const struct apm2_error_detail *why,
                     uint64_t now_ms)
{
    struct call_read *read = read_of(call);

    if (json == nullptr && why != nullptr && now_ms < read->wait_until_ms &&
        apm_err_named(why->error) == APM_ERR_NOT_FOUND) {
        stop(call);
        request_free(&call->request);
        read->again_ms = now_ms + RECORD_EVERY_MS;
        call->deadline_ms = CLOCK_NEVER;
        task_at(&call->task, read->again_ms);
        return;
    }
    if (json != nullptr && read_rule_find(read->verb) != nullptr)
        json = mark(call->task.engine, json, read->end == APM2_READ_CONFIRMED);
    call->json = json;
    call_end(call, json != nullptr ? nullptr : why);
}

static void ask_one_node(struct apm2_call *call)
{
    call->request = request_question(&call->task, read_of(call)->verb, read_of(call)->args);
}

static void await_one_node(struct apm2_call *call, uint64_t now_ms)
{
    struct apm2_error_detail why;

    if (!request_is_done(call->request))
        return;
    char *answer = call->request->answer;
    request_explain(call->request, &why);
    call->request->answer = nullptr;
    end_read(call, answer, &why, now_ms);
}

static void end_with_agreed(struct apm2_call *call, struct agreed_answer *agreed, uint64_t now_ms)
{
    const struct apm2_error_detail why = agreed->refusal;
    char *text = agreed->text;

    agreed->text = nullptr;
    if (why.error[0] != 0) {
        free(read_of(call)->refusal);
        read_of(call)->refusal = text;
        text = nullptr;
    }
    end_read(call, text, &why, now_ms);
}

static void await_quorum_read(struct apm2_call *call, uint64_t now_ms)
{
    struct call_read *read = read_of(call);
    struct apm2_error_detail why;

    if (call_is_late(call, now_ms))
        quorum_read_hurry(read->quorum);
    read->end = quorum_read_end(read->quorum);
    if (read->end == APM2_READ_CONFIRMED) {
        end_with_agreed(call, quorum_read_answer(read->quorum), now_ms);
    } else if (read->end != APM2_READ_OPEN || call_is_late(call, now_ms)) {
        quorum_read_explain(read->quorum, &why);
        call_end(call, &why);
    }
}

/* ---- lists ---- */

static void start_listing(struct apm2_call *call, enum row_table table)
{
    json_t *args = read_of(call)->args != nullptr ? answer_read(read_of(call)->args) : nullptr;
    const char *space = json_string_value(json_object_get(args, "namespace"));
    bool is_for_command = read_of(call)->is_for_command;
    const struct listing_plan plan = {
        .table = table,
        .space = space != nullptr ? space : NAMESPACE_KERNEL,
        .prefix = is_for_command ? json_string_value(json_object_get(args, "prefix")) : nullptr,
        .wants_json = !is_for_command,
        .is_for_command = is_for_command,
    };

    read_of(call)->listing = listing_start(&call->task, &plan);
    json_decref(args);
}

static void end_listed(struct apm2_call *call, uint64_t now_ms)
{
    struct call_read *read = read_of(call);

    read->standing.objects = listing_take_objects(read->listing);
    if (read->standing.objects != nullptr) {
        listing_free(&read->listing);
        read->standing.n_judged = read->is_stale ? read->standing.objects->n : 0;
        object_standing_step(&read->standing, call);
        return;
    }
    if (!read->is_for_command) {
        end_read(call, listing_take_json(read->listing), nullptr, now_ms);
        return;
    }
    read->listed = read->listing;
    read->listing = nullptr;
    call_end(call, nullptr);
}

/* The timeout counts anew with each page, as it does for a program that asks for page after page.
 */
static void await_listing(struct apm2_call *call, uint64_t now_ms)
{
    struct call_read *read = read_of(call);
    struct apm2_error_detail why;

    if (call_is_late(call, now_ms))
        listing_hurry(read->listing);
    enum listing_state state = listing_state(read->listing);
    struct quorum_read *last = listing_quorum_read(read->listing);
    const struct listing_position position = listing_position(read->listing);
    if (position.n_pages > read->n_pages)
        call->deadline_ms = after_ms(now_ms, read->timeout_ms);
    read->n_pages = position.n_pages;
    read->n_rows = position.n_rows;
    read->end = last != nullptr ? quorum_read_end(last) : APM2_READ_OPEN;

    if (state == LISTING_DONE) {
        end_listed(call, now_ms);
    } else if (state == LISTING_REFUSED && last != nullptr &&
               quorum_read_answer(last)->refusal.error[0] != 0) {
        end_with_agreed(call, quorum_read_answer(last), now_ms);
    } else if (state != LISTING_OPEN || call_is_late(call, now_ms)) {
        listing_explain(read->listing, &why);
        call_end(call, &why);
    }
}

/* ---- the call ---- */

static void start_quorum_read(struct apm2_call *call)
{
    const struct call_read *read = read_of(call);
    const struct quorum_read_plan plan = {
        .verb = read->verb,
        .args = read_of(call)->args,
        .may_give_up = read->is_for_command,
        .may_end_unanswered = read->is_for_command,
        .asks_all = read->is_for_command,
    };

    read_of(call)->quorum = quorum_read_start(&call->task, &plan);
}

static void begin(struct apm2_call *call)
{
    enum row_table table;

    if (read_of(call)->asks_one)
        ask_one_node(call);
    else if (read_of(call)->is_list && row_table_named(read_of(call)->verb, &table))
        start_listing(call, table);
    else
        start_quorum_read(call);
}

static void step(struct apm2_call *call, uint64_t now_ms)
{
    struct call_read *read = read_of(call);

    if (read->quorum != nullptr) {
        await_quorum_read(call, now_ms);
    } else if (read->listing != nullptr) {
        await_listing(call, now_ms);
    } else if (read->standing.objects != nullptr) {
        object_standing_step(&read->standing, call);
    } else if (call->request != nullptr) {
        await_one_node(call, now_ms);
    } else if (now_ms >= read->again_ms) {
        call->deadline_ms = after_ms(now_ms, read->timeout_ms);
        begin(call);
    } else {
        task_at(&call->task, read->again_ms);
    }
}

static const struct call_kind kind = {
    .state_size = sizeof(struct call_read), .step = step, .stop = stop, .release = release};

/* Takes `args`. */
static struct apm2_call *start(struct apm2_session *session, const struct call_read *read,
                               char *args, enum call_mode mode)
{
    struct apm2_call *call = call_new(session, mode, &kind, read->timeout_ms);

    *read_of(call) = *read;
    read_of(call)->args = args;
    call->has_default_timeout = read->wait_until_ms != 0;
    begin(call);
    return call;
}

/* Arguments that a node would refuse are left to the nodes, which say what is wrong with them. */
static bool asks_for_list(const char *verb, const char *text, const json_t *args)
{
    const json_t *space = json_object_get(args, "namespace");
    enum row_table table;

    return row_table_named(verb, &table) &&
           (text == nullptr || text[0] == 0 || json_is_object(args)) &&
           json_object_get(args, row_layout(table)->key) == nullptr &&
           (space == nullptr ||
            (json_is_string(space) && json_string_length(space) <= ID_BYTES_MAX));
}

/* A cursor is one node's. */
static bool choose_trust(const char *text, struct call_read *read,
                         struct apm2_error_detail *ret_detail)
{
    json_t *args = text != nullptr ? answer_read(text) : nullptr;
    bool is_strict = json_flag(args, "confirmed");

    read->is_list = asks_for_list(read->verb, text, args);
    const bool is_for_one =
        json_flag(args, "stale") || json_flag(args, "trust_node") ||
        (read_rule_find(read->verb) == nullptr && !(is_strict && read->is_for_command));
    const bool has_cursor =
        read->is_list && json_integer_value(json_object_get(args, "cursor")) != 0;
    json_decref(args);
    if (is_strict || is_for_one)
        read->asks_one = !is_strict;
    if (is_strict && is_for_one)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "confirmed: only leases, capabilities, actors, event_get, namespaces and "
                         "parameters can be confirmed, and not with stale or trust_node");
    return read->asks_one || !has_cursor ||
           apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                     "cursor: a confirmed list comes whole; to go on with one node's list, also "
                     "give trust_node or stale");
}

/* What can never be sent would block all later requests. */
static bool can_be_sent(const char *verb, const char *args, struct apm2_error_detail *ret_detail)
{
    if (verb == nullptr || verb[0] == 0)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "the question has no verb");
    if (strlen(verb) > ID_BYTES_MAX || (args != nullptr && strlen(args) > READ_ARGS_BYTES_MAX))
        return apm2_fail(ret_detail, APM_ERR_TOO_LARGE,
                         "a question's verb may have 64 bytes, and its arguments 4 KiB");
    return true;
}

struct apm2_call *call_ask(struct apm2_session *session, const struct apm2_question *question,
                           enum read_purpose purpose, struct apm2_error_detail *ret_detail)
{
    struct call_read read = {.timeout_ms = question->timeout_ms,
                             .is_for_command = purpose == READ_FOR_COMMAND};
    struct apm2_call *call = nullptr;

    if (!session_enter(session, ret_detail))
        return nullptr;
    char *args = session_with_namespace(session, question->args);
    if (args == nullptr && question->args != nullptr)
        args = mem_strdup(question->args);
    read.asks_one = !read.is_for_command && session->reads == APM2_READS_TRUST_NODE;
    if (can_be_sent(question->verb, args, ret_detail) &&
        span_to_text(log_text(question->verb), read.verb, sizeof(read.verb)) &&
        (purpose == READ_FOR_LOOK || choose_trust(args, &read, ret_detail)))
        call = start(session, &read, args,
                     purpose == READ_FOR_CALL || read.is_for_command ? CALL_PUBLIC : CALL_BLOCKING);
    else
        free(args);
    engine_unlock(session->engine);
    return call;
}

bool apm2_call_ask(struct apm2_session *session, const struct apm2_question *question,
                   struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_ask(session, question, READ_FOR_CALL, ret_detail), ret_call);
}

/* What exists never changes, so the validators need not be current. */
struct apm2_call *call_record(struct apm2_session *session, const struct apm2_place *place,
                              enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = nullptr;

    if (!session_enter(session, ret_detail))
        return nullptr;
    const char *space = place->space != nullptr ? place->space : session->space;
    const struct call_read read = {.verb = "event_get",
                                   .asks_one = session->reads == APM2_READS_TRUST_NODE,
                                   .timeout_ms = RECORD_TIMEOUT_MS,
                                   .wait_until_ms = after_ms(io_now_ms(), place->wait_ms)};
    json_t *json = json_pack("{s:s, s:I, s:b, s:b}", "namespace", space, "seq",
                             (json_int_t)(place->seq & ~APM2_BY_NUMBER), "by_number",
                             (place->seq & APM2_BY_NUMBER) != 0, "stale", 1);
    if (json != nullptr && strlen(space) <= ID_BYTES_MAX)
        call = start(session, &read, json_dumps(json, JSON_COMPACT), mode);
    else
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                        "a namespace's name is text of at most 64 bytes");
    engine_unlock(session->engine);
    json_decref(json);
    return call;
}

bool apm2_call_record(struct apm2_session *session, const struct apm2_place *place,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_record(session, place, CALL_PUBLIC, ret_detail), ret_call);
}

bool apm2_call_window(struct apm2_session *session, const struct apm2_window *window,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    struct listing_plan plan = {
        .space = session->space, .prefix = window->prefix, .wants_json = true, .window = window};

    MUST(row_table_named(window->verb, &plan.table));
    if (!session_enter(session, ret_detail))
        return false;
    struct apm2_call *call = call_new(session, CALL_PUBLIC, &kind, window->timeout_ms);
    *read_of(call) = (struct call_read){.timeout_ms = window->timeout_ms};
    (void)span_to_text(log_text(window->verb), read_of(call)->verb, sizeof(read_of(call)->verb));
    read_of(call)->listing = listing_start(&call->task, &plan);
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}

struct apm2_call *call_list(struct apm2_session *session, const struct apm2_selection *selection,
                            enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = nullptr;

    if (selection->size < sizeof(*selection)) {
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                        "size: set it to sizeof(struct apm2_selection)");
        return nullptr;
    }
    if (!session_enter(session, ret_detail))
        return nullptr;
    const struct listing_plan plan = {.space = selection->space != nullptr ? selection->space
                                                                           : session->space,
                                      .objects = selection};
    uint64_t timeout_ms = selection->timeout_ms != 0 ? selection->timeout_ms : OBJECTS_TIMEOUT_MS;
    if (selection_check(selection, plan.space, ret_detail)) {
        call = call_new(session, mode, &kind, timeout_ms);
        *read_of(call) = (struct call_read){.timeout_ms = timeout_ms,
                                            .listing = listing_start(&call->task, &plan)};
        read_of(call)->is_stale = selection->is_stale;
        call->has_default_timeout = selection->timeout_ms == 0;
    }
    engine_unlock(session->engine);
    return call;
}

bool apm2_call_list(struct apm2_session *session, const struct apm2_selection *selection,
                    struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_list(session, selection, CALL_PUBLIC, ret_detail), ret_call);
}

/* ---- for the command ---- */

bool apm2_call_confirm(struct apm2_session *session, const struct apm2_question *question,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_ask(session, question, READ_FOR_COMMAND, ret_detail), ret_call);
}

void apm2_call_read_state(const struct apm2_call *call, struct apm2_read_state *ret_state)
{
    engine_lock(call->task.engine);
    *ret_state =
        (struct apm2_read_state){read_of(call)->end, read_of(call)->n_rows, read_of(call)->refusal};
    engine_unlock(call->task.engine);
}

char *apm2_call_next_page(struct apm2_call *call, bool *ret_is_last)
{
    struct call_read *read = read_of(call);

    *ret_is_last = true;
    if (read->listed == nullptr)
        return mem_strdup(call->json);
    char *json = listing_json_page(read->listed, &read->cursor, ret_is_last);
    engine_lock(call->task.engine);
    json = mark(call->task.engine, json, true);
    engine_unlock(call->task.engine);
    return json;
}
