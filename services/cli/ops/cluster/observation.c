#include "services/cli/ops/cluster/observation.h"

#include <stdlib.h>
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin_ask.h"
#include "common/pure/feed/feed.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/known_namespace.h"

constexpr unsigned ASK_TIMEOUT_MS = 10000;
/* When the validators change, anti-entropy begins anew on all nodes at once. */
constexpr unsigned ANEW_MS = 4000;
constexpr unsigned TRIES_MAX = 4;
constexpr unsigned PAUSE_MS = 100;

static enum apm_err exchange(const struct cluster_node *node, struct admin_exchange *what,
                             struct buf *ret_frame, struct command_error *error)
{
    what->run_dir = node->run_dir;
    what->service = "apm2-anti-entropy";
    enum apm_err err = admin_exchange_once(what, ret_frame);
    if (err == APM_ERR_UNREACHABLE && node->run_dir[0] == 0) {
        (void)command_fail(error, err, "%s runs on another host: this is answered only there",
                           node->name);
        command_hint(error, "type it on the host of %s (%s)", node->name, node->address);
    } else if (err == APM_ERR_UNREACHABLE) {
        (void)command_fail(
            error, err,
            "%s: apm2-anti-entropy is not running (nothing listens on its socket in %s)",
            node->name, node->run_dir);
        command_hint(error, "%-s", cluster_remedy(node, REMEDY_LOOK).text);
    } else if (err == APM_ERR_CLOSED) {
        (void)command_fail(error, err, "%s: apm2-anti-entropy ended before it answered",
                           node->name);
        command_hint(error, "%-s", cluster_remedy(node, REMEDY_LOOK).text);
    } else if (err != APM_OK) {
        (void)command_fail(error, err, "%s: %s", node->name, apm_err_text(err));
    }
    return err;
}

/* Unreachable means that nothing was sent: the next one may be asked. */
static enum apm_err exchange_any(const struct target *target, const struct cluster *cluster,
                                 struct admin_exchange *what, struct buf *ret_frame,
                                 struct command_error *error)
{
    const char *name = target->node;
    enum apm_err err = APM_ERR_UNREACHABLE;

    if (name != nullptr) {
        uint32_t i = cluster_index_of(cluster, name);
        return i == cluster->n ? cluster_no_node(cluster, name, error)
                               : exchange(&cluster->nodes[i], what, ret_frame, error);
    }
    for (uint32_t i = 0; i < cluster->n && err == APM_ERR_UNREACHABLE; i++)
        err = exchange(&cluster->nodes[i], what, ret_frame, error);
    return err;
}

/* It has only just started, or its database is away: it has done nothing. */
static bool has_no_database(struct span frame)
{
    struct wire_message reply;

    if (wire_decode(frame, &reply) != WIRE_OK)
        return false;
    if (reply.id == WIRE_observe_page)
        return admin_err_named(reply.observe_page.error) == APM_ERR_DB_UNREACHABLE;
    if (reply.id == WIRE_observe_answer)
        return admin_err_named(reply.observe_answer.error) == APM_ERR_DB_UNREACHABLE;
    return reply.id == WIRE_observe_put_reply &&
           admin_err_named(reply.observe_put_reply.error) == APM_ERR_DB_UNREACHABLE;
}

/* Anti-entropy learns of a new namespace a moment after consensus, and refuses writes until then.
 */
static bool lacks_new_namespace(const struct target *target, struct span frame)
{
    struct command_error ignored = {0};
    struct wire_message reply;

    if (wire_decode(frame, &reply) != WIRE_OK ||
        (reply.id != WIRE_observe_answer && reply.id != WIRE_observe_put_reply))
        return false;
    const struct span error = reply.id == WIRE_observe_answer ? reply.observe_answer.error
                                                              : reply.observe_put_reply.error;
    return admin_err_named(error) == APM_ERR_NOT_FOUND &&
           known_namespace_check(target, &ignored) == APM_OK;
}

/* The node to whose run directory the exchange went. */
static const struct cluster_node *node_asked(const struct cluster *cluster,
                                             const struct admin_exchange *what)
{
    uint32_t i = 0;

    while (i + 1 < cluster->n && what->run_dir != cluster->nodes[i].run_dir)
        i++;
    return &cluster->nodes[i];
}

/* On a busy machine a restart takes longer than ANEW_MS, and is then awaited until the timeout. */
static enum apm_err exchange_patiently(const struct target *target, const struct cluster *cluster,
                                       struct admin_exchange *what, struct buf *ret_frame,
                                       struct command_error *error)
{
    const uint64_t began_ms = clock_mono_ms();

    for (;;) {
        enum apm_err err = exchange_any(target, cluster, what, ret_frame, error);
        if (err == APM_OK)
            *error = (struct command_error){0}; /* of those that were asked in vain */
        const enum apm_err cause =
            err == APM_OK && has_no_database(buf_span(ret_frame)) ? APM_ERR_DB_UNREACHABLE : err;
        const bool may_pass = cause == APM_ERR_UNREACHABLE || cause == APM_ERR_DB_UNREACHABLE ||
                              (err == APM_OK && lacks_new_namespace(target, buf_span(ret_frame)));
        const uint64_t waited_ms = clock_mono_ms() - began_ms;
        if (!may_pass || (waited_ms >= ANEW_MS && (waited_ms >= what->timeout_ms ||
                                                   !ask_is_beginning_anew(node_asked(cluster, what),
                                                                          "anti-entropy", cause))))
            return err;
        buf_clear(ret_frame);
        clock_sleep_ms(PAUSE_MS);
    }
}

/* The service may end before it answers. Only a read can then simply be repeated. */
static enum apm_err exchange_across_restarts(const struct target *target,
                                             const struct cluster *cluster,
                                             struct admin_exchange *what, struct buf *ret_frame,
                                             struct command_error *error)
{
    uint32_t n_left = what->reply == WIRE_observe_put_reply ? 1 : TRIES_MAX;
    enum apm_err err = APM_ERR_CLOSED;

    while (err == APM_ERR_CLOSED && n_left-- > 0)
        err = exchange_patiently(target, cluster, what, ret_frame, error);
    return err;
}

enum apm_err observation_ask(const struct target *target,
                             const struct observation_question *question, struct buf *ret_frame,
                             struct command_error *ret_error)
{
    struct cluster cluster;
    struct admin_exchange what = {.reply = question->reply};
    what.timeout_ms = target_timeout(target, ASK_TIMEOUT_MS);
    enum apm_err err = cluster_open(target, &cluster, ret_error);
    if (err != APM_OK)
        return err;
    size_t max = wire_encoded_max(question->id, question->message);
    uint8_t *out = mem_new(1, max);
    size_t size = wire_encode(question->id, question->message, out, max);
    what.frame = span_of(out, size);
    if (size == 0)
        err = command_fail(ret_error, APM_ERR_TOO_LARGE,
                           "too large: a payload has %u bytes at most, a name %u",
                           OBSERVATION_BYTES_MAX, ID_BYTES_MAX);
    else
        err = exchange_across_restarts(target, &cluster, &what, ret_frame, ret_error);
    free(out);
    if ((err == APM_OK || err == APM_ERR_CLOSED) && question->ret_node != nullptr)
        (void)snprintf(question->ret_node, ID_BYTES_MAX + 1, "%s",
                       node_asked(&cluster, &what)->name);
    return err;
}

enum apm_err observation_error(struct span error, struct span detail,
                               struct command_error *ret_error)
{
    enum apm_err err = admin_err_named(error);

    if (err == APM_OK)
        return APM_OK;
    if (detail.size == 0)
        return command_fail(ret_error, err, "%s", apm_err_text(err));
    (void)command_fail(ret_error, err, "%.*s", (int)detail.size, (const char *)detail.data);
    return err;
}

json_t *observation_ask_json(const struct target *target,
                             const struct observation_question *question,
                             struct command_error *ret_error)
{
    struct buf frame = {.max = FRAME_BYTES_MAX};
    struct wire_message reply;
    json_t *body = nullptr;

    if (observation_ask(target, question, &frame, ret_error) == APM_OK &&
        wire_decode(buf_span(&frame), &reply) == WIRE_OK) {
        const struct span text =
            reply.id == WIRE_answer ? reply.answer.body : reply.observe_answer.body;
        body = json_loadb((const char *)text.data, text.size, JSON_ALLOW_NUL, nullptr);
        if (observation_error(reply.id == WIRE_answer ? reply.answer.error
                                                      : reply.observe_answer.error,
                              log_text(json_text(body, "message")), ret_error) != APM_OK) {
            json_decref(body);
            body = nullptr;
        }
    }
    if (body == nullptr && ret_error->err == APM_OK)
        (void)command_fail(ret_error, APM_ERR_FAILED, "anti-entropy sent an unreadable reply");
    buf_release(&frame);
    return body;
}

json_t *observation_query(const struct target *target, json_t *args, char *ret_node,
                          struct command_error *ret_error)
{
    char *text = json_dumps(args, JSON_COMPACT);
    const struct wire_query query = {1, log_text("observations"), log_text(text)};
    json_t *body = nullptr;

    if (text == nullptr)
        (void)command_fail(ret_error, APM_ERR_BAD_INPUT, "an id or a kind is not UTF-8");
    else
        body = observation_ask_json(
            target, &(struct observation_question){WIRE_query, &query, WIRE_answer, ret_node},
            ret_error);
    free(text);
    json_decref(args);
    return body;
}

/* A list that began after records were dropped has missed nothing, until more are dropped. */
static enum apm_err check_dropped(const struct wire_observe_page *page, uint64_t after,
                                  uint64_t *known, struct command_error *error)
{
    char text[24];
    const uint64_t dropped =
        span_to_text(page->detail, text, sizeof(text)) ? strtoull(text, nullptr, 10) : 0;

    if (known == nullptr)
        return APM_OK;
    if (after != 0 && after < dropped && dropped != *known)
        return command_fail(error, APM_ERR_HISTORY_CUT,
                            "records after the cursor are anchored, and this node no longer has "
                            "them: list again without it, or raise observation_retention");
    *known = dropped;
    return APM_OK;
}

/* Shows one page to the visitor. */
static enum apm_err take_page(struct span frame, const struct observation_visitor *visitor,
                              struct wire_observe_list *list, bool *ret_is_end,
                              struct command_error *error)
{
    struct wire_observe_page page;
    struct observation_record observed;
    struct wire_observed raw;
    struct span item;
    size_t cursor = 0;

    if (wire_decode_as(WIRE_observe_page, frame, &page) != WIRE_OK)
        return command_fail(error, APM_ERR_FAILED, "anti-entropy sent an unreadable reply");
    enum apm_err err = observation_error(page.error, page.detail, error);
    if (err == APM_OK)
        err = check_dropped(&page, list->after, visitor->dropped, error);
    if (err != APM_OK)
        return err;
    while (blobs_next(&page.records, &cursor, &item))
        if (observation_record_decode(item, &observed) &&
            wire_decode_as(WIRE_observed, item, &raw) == WIRE_OK)
            visitor->visit(visitor->context, &observed, raw.record);
    list->after = page.next;
    list->limit -= page.records.n < list->limit ? page.records.n : list->limit;
    *ret_is_end = page.is_end != 0 || list->limit == 0;
    return APM_OK;
}

/* A follower waits for its node, and after a gap begins again. False: the error stands. */
static bool outlast(struct wire_observe_list *list, struct command_error *error, enum apm_err *told)
{
    const enum apm_err err = error->err;

    if (err == APM_ERR_HISTORY_CUT) {
        tell_warning("the node was restored, or has dropped records that were not shown; "
                     "listing again from its oldest record");
        list->after = 0;
    } else if (err != APM_ERR_UNREACHABLE && err != APM_ERR_DB_UNREACHABLE &&
               err != APM_ERR_CLOSED && err != APM_ERR_TIMED_OUT && err != APM_ERR_BUSY &&
               err != APM_ERR_DB_FAILED) {
        return false;
    } else if (*told == APM_OK) {
        tell_warning("%s; waiting for it", error->message);
    }
    *told = err;
    *error = (struct command_error){0};
    return true;
}

enum apm_err observation_each(const struct target *target, struct wire_observe_list *list,
                              const struct observation_visitor *visitor,
                              struct command_error *ret_error)
{
    struct target same = *target;
    char node[ID_BYTES_MAX + 1] = "";
    const struct observation_question question = {WIRE_observe_list, list, WIRE_observe_page, node};
    enum apm_err err = APM_OK;
    enum apm_err told = APM_OK;
    bool is_end = false, has_begun = false;
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    while (err == APM_OK && !is_end) {
        buf_clear(&frame);
        err = observation_ask(&same, &question, &frame, ret_error);
        same.node = node; /* a cursor is a place in one node's list */
        if (err == APM_OK)
            err = take_page(buf_span(&frame), visitor, list, &is_end, ret_error);
        if (err != APM_OK && visitor->wait != nullptr && has_begun) {
            is_end = outlast(list, ret_error, &told);
            err = ret_error->err;
        } else if (err == APM_OK) {
            has_begun = true;
            told = APM_OK;
        }
        if (err == APM_OK && is_end && list->limit > 0 && visitor->wait != nullptr)
            is_end = !visitor->wait(visitor->context);
    }
    buf_release(&frame);
    return err;
}

static void append(void *context, const struct observation_record *observed, struct span)
{
    (void)json_array_append_new(context, observation_to_json(observed));
}

enum apm_err observation_list(const struct target *target, struct wire_observe_list *list,
                              json_t *all, struct command_error *ret_error)
{
    const struct observation_visitor visitor = {.context = all, .visit = append};

    return observation_each(target, list, &visitor, ret_error);
}

/* ---- writing ---- */

struct writing {
    const struct wire_observe_put *put;
    uint64_t began_ms;           /* by the wall clock, which the service shares */
    char node[ID_BYTES_MAX + 1]; /* that was asked */
    bool is_written;
    struct observation_place place;
};

static enum apm_err send_put(const struct target *target, struct writing *writing,
                             struct command_error *ret_error)
{
    const struct observation_question question = {WIRE_observe_put, writing->put,
                                                  WIRE_observe_put_reply, writing->node};
    struct wire_observe_put_reply reply;
    struct buf frame;

    buf_init(&frame, 4u * KIB);
    enum apm_err err = observation_ask(target, &question, &frame, ret_error);
    if (err == APM_OK &&
        wire_decode_as(WIRE_observe_put_reply, buf_span(&frame), &reply) != WIRE_OK)
        err = command_fail(ret_error, APM_ERR_FAILED, "anti-entropy sent an unreadable reply");
    if (err == APM_OK)
        err = observation_error(reply.error, reply.detail, ret_error);
    if (err == APM_OK)
        writing->place = (struct observation_place){reply.feed, reply.seq};
    writing->is_written = err == APM_OK;
    buf_release(&frame);
    return err;
}

static void recognise(void *context, const struct observation_record *observed, struct span)
{
    struct writing *writing = context;
    const struct wire_feed_record *record = &observed->record;

    if (feed_hlc_ms(record->hlc) < writing->began_ms ||
        !span_eq(record->author, log_text(writing->node)) ||
        !span_eq(record->key, writing->put->key) ||
        !span_eq(record->payload, writing->put->payload))
        return;
    writing->is_written = true;
    writing->place = (struct observation_place){observed->feed, record->seq};
}

/* Asks the service's next process whether the last one wrote the record before it ended. */
static enum apm_err look_for_record(const struct target *target, struct writing *writing,
                                    struct command_error *error)
{
    const struct wire_observe_put *put = writing->put;
    struct wire_observe_list list = {
        .limit = INT64_MAX, .space = put->space, .kind = put->kind, .key = put->key};
    const struct observation_visitor visitor = {.context = writing, .visit = recognise};

    enum apm_err err = observation_each(target, &list, &visitor, error);
    if (err != APM_OK) {
        const struct command_error cause = *error;
        /* Not the cause's own error, which would say that nothing was sent. */
        err = command_fail(error, APM_ERR_TIMED_OUT, "the record may have been written; %.400s",
                           cause.message);
        command_hint(error, "apm2 --node %s observe list", writing->node);
    }
    return err;
}

enum apm_err observation_put(const struct target *target, const struct wire_observe_put *put,
                             struct observation_place *ret_place, char *ret_node,
                             struct command_error *ret_error)
{
    struct writing writing = {.put = put, .began_ms = clock_wall_ms()};
    struct target same = *target;
    enum apm_err err = APM_OK;

    for (uint32_t i = 1; err == APM_OK && !writing.is_written; i++) {
        err = send_put(&same, &writing, ret_error);
        same.node = writing.node;
        if (err == APM_ERR_CLOSED && i < TRIES_MAX)
            err = look_for_record(&same, &writing, ret_error);
    }
    if (err == APM_OK)
        *ret_place = writing.place;
    if (err == APM_OK && ret_node != nullptr)
        memcpy(ret_node, writing.node, sizeof(writing.node));
    return err;
}
