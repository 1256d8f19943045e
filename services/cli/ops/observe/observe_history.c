#include "services/cli/ops/observe/observe_history.h"

#include "common/platform/json/json_field.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/os/log.h"
#include "common/platform/proof/entry_json.h"
#include "common/pure/observe/merge.h"
#include "services/cli/ops/cluster/known_namespace.h"
#include "services/cli/ops/cluster/observation.h"

constexpr unsigned RECENT_REPORTS = 4096;

struct history {
    const struct history_sink *sink;
    struct span kind, id;    /* that a report's items must have, unless empty */
    struct genesis *genesis; /* only for reports */
    uint64_t recent[RECENT_REPORTS];
};

/* Several nodes carry a report. Copies that arrive far apart are both listed, under one "report".
 */
static void add_report(struct history *history, const struct observation_record *observed)
{
    static const char *const ops[REPORT_OPS] = {"put", "add", "remove", "subtract"};
    const struct span kind = history->kind, id = history->id;
    struct wire_reported item;
    struct carried carried;

    if (!carried_decode(&observed->record, &carried))
        return;
    const uint64_t mark = u64_list_get(hash_span(&carried.id), 0);
    if (history->recent[mark % RECENT_REPORTS] == mark ||
        !report_verify(&history->genesis->chain, &carried.id, &carried.report))
        return;
    history->recent[mark % RECENT_REPORTS] = mark;
    for (size_t cursor = 0; report_next(&carried.report, &cursor, &item);) {
        struct wire_state_entry entry = merge_entry_of(&carried.report, &item);
        struct observation_record shown = *observed;
        if ((kind.size > 0 && !span_eq(kind, item.kind)) || (id.size > 0 && !span_eq(id, item.id)))
            continue;
        entry.carrier = observed->record.author;
        shown.record.kind = item.kind;
        shown.record.key = item.id;
        shown.record.payload = item.value;
        shown.record.hlc = carried.report.stamp;
        json_t *row = observation_to_json(&shown);
        json_object_update_new(
            row, json_pack("{s:o, s:o, s:s, s:o}", "author", entry_author_json(&entry), "carrier",
                           json_of_span(entry.carrier), "op", ops[item.op], "report",
                           json_of_hex(&carried.id, sizeof(carried.id))));
        history->sink->take(history->sink->context, row);
    }
}

static void add(void *context, const struct observation_record *observed, struct span)
{
    struct history *history = context;

    if (history->genesis != nullptr)
        add_report(history, observed);
    else
        history->sink->take(history->sink->context, observation_to_json(observed));
}

static bool wait_for_more(void *context)
{
    const struct history *history = context;
    return history->sink->wait(history->sink->context);
}

static enum apm_err choose_reports(const struct target *target, struct history *history,
                                   struct wire_observe_list *list, struct command_error *error)
{
    struct error_detail detail;
    struct cluster cluster;

    list->kind = log_text(FEED_KIND_REPORT);
    list->key = log_text("");
    if (cluster_open(target, &cluster, error) != APM_OK)
        return error->err;
    const enum apm_err err = genesis_read_as_client(cluster.genesis, &history->genesis, &detail);
    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

enum apm_err observe_history(const struct target *target, struct wire_observe_list *list,
                             bool wants_reports, const struct history_sink *sink,
                             struct command_error *ret_error)
{
    struct history history = {.sink = sink, .kind = list->kind, .id = list->key};
    const struct observation_visitor visitor = {
        &history, add, sink->wait != nullptr ? wait_for_more : nullptr, &(uint64_t){0}};

    enum apm_err err = known_namespace_check(target, ret_error);
    if (err == APM_OK && wants_reports)
        err = choose_reports(target, &history, list, ret_error);
    if (err == APM_OK)
        err = observation_each(target, list, &visitor, ret_error);
    genesis_destroy(&history.genesis);
    return err;
}

static enum apm_err decode(struct span frame, json_t **ret_record, struct command_error *error)
{
    struct wire_observe_page page;
    struct observation_record observed;
    struct span item;
    size_t cursor = 0;

    if (wire_decode_as(WIRE_observe_page, frame, &page) != WIRE_OK)
        return command_fail(error, APM_ERR_FAILED, "anti-entropy sent an unreadable reply");
    enum apm_err err = observation_error(page.error, page.detail, error);
    if (err != APM_OK)
        return err;
    if (!blobs_next(&page.records, &cursor, &item) || !observation_record_decode(item, &observed))
        return command_fail(error, APM_ERR_CORRUPT, "the stored record is unreadable");
    *ret_record = observation_to_json(&observed);
    return APM_OK;
}

enum apm_err observe_history_get(const struct target *target, const struct wire_observe_get *get,
                                 json_t **ret_record, struct command_error *ret_error)
{
    const struct observation_question question = {WIRE_observe_get, get, WIRE_observe_page,
                                                  nullptr};
    struct buf frame;

    buf_init(&frame, FRAME_BYTES_MAX);
    enum apm_err err = observation_ask(target, &question, &frame, ret_error);
    if (err == APM_OK)
        err = decode(buf_span(&frame), ret_record, ret_error);
    buf_release(&frame);
    return err;
}
