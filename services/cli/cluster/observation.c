#include "services/cli/cluster/observation.h"

#include <stdlib.h>
#include <time.h>

#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin.h"
#include "common/pure/base/hash.h"
#include "common/pure/feed/feed.h"
#include "services/cli/line/parse_value.h"

#define ASK_TIMEOUT_MS 10000u
/* When the validators change, anti-entropy begins anew on all nodes at once. */
#define ANEW_MS 4000u
/* A request that reaches the service while it begins anew is never answered. */
#define FIRST_TRY_MS 2000u
#define PAUSE_NS 100000000L

static enum apm_err exchange(const struct cluster_node *node, struct admin_exchange *what,
                             struct buf *ret_frame, struct command_error *error)
{
    what->run_dir = node->run_dir;
    what->service = "apm2-anti-entropy";
    enum apm_err err = admin_exchange(what, ret_frame);
    if (err == APM_ERR_UNREACHABLE) {
        (void)command_fail(
            error, err,
            "%s: apm2-anti-entropy is not running (nothing listens on its socket in %s)",
            node->name, node->run_dir);
        command_hint(error, "%s", cluster_remedy(node, REMEDY_LOOK).text);
    } else if (err != APM_OK) {
        (void)command_fail(error, err, "%s: %s", node->name, apm_err_text(err));
    }
    return err;
}

/* Unreachable means that nothing was sent: the next one may be asked. */
static enum apm_err exchange_any(const struct invocation *invocation, const struct cluster *cluster,
                                 struct admin_exchange *what, struct buf *ret_frame,
                                 struct command_error *error)
{
    const char *name = invocation->option[OPTION_node];
    enum apm_err err = APM_ERR_UNREACHABLE;

    if (name != NULL) {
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
    return reply.id == WIRE_observe_put_reply &&
           admin_err_named(reply.observe_put_reply.error) == APM_ERR_DB_UNREACHABLE;
}

static enum apm_err exchange_patiently(const struct invocation *invocation,
                                       const struct cluster *cluster, struct admin_exchange *what,
                                       struct buf *ret_frame, struct command_error *error)
{
    const struct timespec pause = {0, PAUSE_NS};
    uint64_t end_ms = clock_mono_ms() + ANEW_MS;

    for (;;) {
        enum apm_err err = exchange_any(invocation, cluster, what, ret_frame, error);
        if (err == APM_OK)
            *error = (struct command_error){0}; /* of those that were asked in vain */
        bool may_pass =
            err == APM_ERR_UNREACHABLE || (err == APM_OK && has_no_database(buf_span(ret_frame)));
        if (!may_pass || clock_mono_ms() >= end_ms)
            return err;
        buf_clear(ret_frame);
        (void)nanosleep(&pause, NULL);
    }
}

static bool may_repeat(const struct observation_question *question)
{
    return question->id != WIRE_observe_put ||
           ((const struct wire_observe_put *)question->message)->once != 0;
}

/* Both tries together keep to the timeout. */
static enum apm_err exchange_twice(const struct invocation *invocation,
                                   const struct cluster *cluster, struct admin_exchange *what,
                                   struct buf *ret_frame, struct command_error *error)
{
    const uint64_t timeout_ms = what->timeout_ms;

    what->timeout_ms = FIRST_TRY_MS;
    enum apm_err err = exchange_patiently(invocation, cluster, what, ret_frame, error);
    if (err != APM_ERR_TIMED_OUT)
        return err;
    buf_clear(ret_frame);
    what->timeout_ms = timeout_ms - FIRST_TRY_MS;
    return exchange_patiently(invocation, cluster, what, ret_frame, error);
}

/* Whose run directory the exchange went to. */
static void tell_node(const struct cluster *cluster, const struct admin_exchange *what,
                      char *ret_node)
{
    for (uint32_t i = 0; i < cluster->n && ret_node != NULL; i++)
        if (what->run_dir == cluster->nodes[i].run_dir)
            (void)snprintf(ret_node, ID_BYTES_MAX + 1, "%s", cluster->nodes[i].name);
}

enum apm_err observation_ask(const struct invocation *invocation,
                             const struct observation_question *question, struct buf *ret_frame,
                             struct command_error *ret_error)
{
    struct cluster cluster;
    struct admin_exchange what = {.reply = question->reply};
    enum apm_err err = parse_timeout(invocation, ASK_TIMEOUT_MS, &what.timeout_ms, ret_error);

    if (err == APM_OK)
        err = cluster_open(invocation, &cluster, ret_error);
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
    else if (may_repeat(question) && what.timeout_ms >= ASK_TIMEOUT_MS)
        err = exchange_twice(invocation, &cluster, &what, ret_frame, ret_error);
    else
        err = exchange_patiently(invocation, &cluster, &what, ret_frame, ret_error);
    free(out);
    if (err == APM_OK)
        tell_node(&cluster, &what, question->ret_node);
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
    return command_fail(ret_error, err, "%.*s", (int)detail.size, (const char *)detail.data);
}

static json_t *text_of(struct span text)
{
    return json_stringn((const char *)text.data, text.size);
}

static json_t *hash_json(const struct hash *hash)
{
    return json_string(hash_to_text(hash).text);
}

json_t *observation_to_json(const struct observation_record *observed)
{
    static const char *const held[] = {"no", "schema", "clock"};
    const struct wire_feed_record *record = &observed->record;
    json_t *payload = json_of_msgpack(record->payload);
    uint64_t is_held = observed->held < N_ELEMENTS(held) ? observed->held : 0;

    return json_pack("{s:I, s:o, s:I, s:o, s:o, s:o, s:o, s:I, s:s, s:o}", "cursor",
                     (json_int_t)observed->cursor, "feed", hash_json(&observed->feed), "seq",
                     (json_int_t)record->seq, "namespace", text_of(record->space), "author",
                     text_of(record->author), "kind", text_of(record->kind), "id",
                     text_of(record->key), "time_ms", (json_int_t)feed_hlc_ms(record->hlc), "held",
                     held[is_held], "payload", payload != NULL ? payload : json_null());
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

enum apm_err observation_each(const struct invocation *invocation, struct wire_observe_list *list,
                              const struct observation_visitor *visitor,
                              struct command_error *ret_error)
{
    struct invocation same = *invocation;
    char node[ID_BYTES_MAX + 1];
    const struct observation_question question = {WIRE_observe_list, list, WIRE_observe_page, node};
    enum apm_err err = APM_OK;
    bool is_end = false;
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    while (err == APM_OK && !is_end) {
        buf_clear(&frame);
        err = observation_ask(&same, &question, &frame, ret_error);
        same.option[OPTION_node] = node; /* a cursor is a place in one node's list */
        if (err == APM_OK)
            err = take_page(buf_span(&frame), visitor, list, &is_end, ret_error);
        if (err == APM_OK && is_end && list->limit > 0 && visitor->wait != NULL)
            is_end = !visitor->wait(visitor->context);
    }
    buf_release(&frame);
    return err;
}

static void append(void *context, const struct observation_record *observed, struct span bytes)
{
    (void)bytes;
    (void)json_array_append_new(context, observation_to_json(observed));
}

enum apm_err observation_list(const struct invocation *invocation, struct wire_observe_list *list,
                              json_t *all, struct command_error *ret_error)
{
    const struct observation_visitor visitor = {all, append, NULL};

    return observation_each(invocation, list, &visitor, ret_error);
}

enum apm_err observation_put(const struct invocation *invocation,
                             const struct wire_observe_put *put,
                             struct observation_place *ret_place, struct command_error *ret_error)
{
    const struct observation_question question = {WIRE_observe_put, put, WIRE_observe_put_reply,
                                                  NULL};
    struct wire_observe_put_reply reply;
    struct buf frame;

    buf_init(&frame, 4u * KIB);
    enum apm_err err = observation_ask(invocation, &question, &frame, ret_error);
    if (err == APM_OK &&
        wire_decode_as(WIRE_observe_put_reply, buf_span(&frame), &reply) != WIRE_OK)
        err = command_fail(ret_error, APM_ERR_FAILED, "anti-entropy sent an unreadable reply");
    if (err == APM_OK)
        err = observation_error(reply.error, reply.detail, ret_error);
    if (err == APM_OK)
        *ret_place = (struct observation_place){reply.feed, reply.seq};
    buf_release(&frame);
    return err;
}
