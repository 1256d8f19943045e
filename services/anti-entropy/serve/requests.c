/* The query `observations`: its arguments, and the operation that answers it. */
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/json/json_field.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"
#include "services/anti-entropy/serve/server.h"

#define PAGE_VALUES_MAX 1000u
#define MERGE_MS 100u
/* So long a query waits for a state that is being loaded, merged or fetched. */
#define PATIENCE_MS 3000u

static const struct operation {
    const char *name;
    enum apm_err (*answer)(struct reading *reading);
    const char *list; /* the member that holds its items */
} operations[] = {
    {"list", values_list, "values"},
    {"watch", watch_read, "values"},
    {"conflicts", lookup_conflicts, "conflicts"},
    {"late", lookup_late, "late"},
    {"file", lookup_file, NULL},
    {"anchor", lookup_anchor, NULL},
    {"proof", lookup_proof, "entries"},
};

static void reply(struct server *server, const struct letter *letter, enum apm_err err,
                  struct span body)
{
    server->keeper.host.emit(server, &(struct note){.kind = NOTE_ANSWER,
                                                    .number = letter->note.number,
                                                    .size = err,
                                                    .bytes = body});
}

void requests_refuse(struct server *server, const struct letter *letter, enum apm_err err,
                     const char *text)
{
    struct buf body;

    buf_init(&body, 4u * KIB);
    admin_error_body(&body, text, NULL);
    reply(server, letter, err, buf_span(&body));
    buf_release(&body);
}

void reading_add(struct reading *reading, json_t *item)
{
    reading->n_bytes += json_dumpb(item, NULL, 0, JSON_COMPACT);
    json_array_append_new(reading->list, item);
}

bool reading_is_full(const struct reading *reading)
{
    return reading->n_bytes >= SERVER_PAGE_BYTES ||
           json_array_size(reading->list) >= reading->limit;
}

bool reading_wants(const struct reading *reading, struct span key)
{
    struct wire_state_entry names;

    return entry_key_begins(key, entry_key_span(&reading->prefix)) &&
           entry_key_names(key, &names) > 0 &&
           (reading->kind.size == 0 || span_eq(names.kind, reading->kind));
}

/* A cursor never leads below the prefix, whose namespace the reader has the right to. */
bool reading_resume(struct reading *reading, const char *text)
{
    struct entry_key key = {.size = strlen(text) / 2};

    if (key.size >= sizeof(key.bytes) || !hex_decode(text, key.size, key.bytes))
        return false;
    key.bytes[0] = RANGE_VALUE;
    if (entry_key_cmp(entry_key_span(&key), entry_key_span(&reading->prefix)) > 0)
        reading->next = key;
    return true;
}

static enum apm_err select_keys(struct reading *reading)
{
    const struct span id = log_text(json_text(reading->args, "id")),
                      prefix = log_text(json_text(reading->args, "prefix"));
    const uint64_t limit = json_u64(reading->args, "limit");

    reading->space = log_text(json_text(reading->args, "namespace"));
    reading->kind = log_text(json_text(reading->args, "kind"));
    reading->limit = limit > 0 && limit < PAGE_VALUES_MAX ? limit : PAGE_VALUES_MAX;
    if (reading->space.size > ID_BYTES_MAX || reading->kind.size > ID_BYTES_MAX ||
        id.size > OBSERVATION_ID_BYTES_MAX || prefix.size > OBSERVATION_ID_BYTES_MAX)
        return explain(&reading->detail, APM_ERR_TOO_LARGE,
                       "an id has at most 512 bytes, and a kind or a namespace 64");
    entry_key_start(&reading->prefix, RANGE_VALUE);
    entry_key_name(&reading->prefix, reading->space);
    if (id.size > 0)
        entry_key_object(
            &reading->prefix, RANGE_VALUE,
            &(struct wire_state_entry){.space = reading->space, .id = id, .kind = reading->kind});
    else
        entry_key_add(&reading->prefix, prefix);
    reading->next = reading->end = reading->prefix;
    entry_key_successor(&reading->end);
    return reading_resume(reading, json_text(reading->args, "after"))
               ? APM_OK
               : explain(&reading->detail, APM_ERR_BAD_INPUT,
                         "after: is not the `next` of an earlier page");
}

static enum apm_err read_state(struct reading *reading)
{
    const struct operation *operation = operations;

    while (strcmp(operation->name, json_text(reading->args, "op")) != 0)
        if (++operation == operations + N_ELEMENTS(operations))
            return explain(&reading->detail, APM_ERR_BAD_INPUT,
                           "op: this node knows no such query");
    if (operation->list != NULL)
        json_object_set(reading->answer, operation->list, reading->list);
    enum apm_err err = select_keys(reading);
    if (err == APM_OK)
        err = operation->answer(reading);
    if (reading->next.size > 0) {
        char next[2 * ENTRY_KEY_BYTES_MAX + 1];
        hex_encode(reading->next.bytes, reading->next.size, next);
        json_object_set_new(reading->answer, "next", json_string(next));
    }
    return err;
}

/* Returns why the state cannot be read now, or NULL. A node far behind could show removed values.
 */
static const char *prepare(struct server *server)
{
    struct keeper *keeper = &server->keeper;
    const struct manifest *target = &keeper->fetch.target;

    if (!keeper->is_loaded || !tables_are_good(keeper->tables))
        return "this node's database does not answer";
    if (target->bytes.size > 0 &&
        (keeper->fetch.deadline_ms > clock_mono_ms() || keeper->is_importing))
        return "this node is fetching the anchored observations";
    return live_merge(keeper, MERGE_MS)
               ? NULL
               : "this node is still merging its stored observations: see apm2 sync status";
}

bool requests_answer(struct server *server, struct letter *letter)
{
    struct keeper *keeper = &server->keeper;

    if (letter->relay.report.size > 0) {
        admit_report(server, letter);
        return true;
    }
    if (letter->args == NULL)
        letter->args = admin_args(letter->relay.args);
    struct reading reading = {.server = server,
                              .letter = letter,
                              .args = letter->args,
                              .answer = json_object(),
                              .list = json_array()};
    const char *hindrance = prepare(server);
    const bool was_damaged = keeper->live.is_damaged;
    keeper->live.is_damaged = false;
    enum apm_err err = hindrance == NULL ? read_state(&reading) : APM_OK;
    if (hindrance == NULL && (keeper->live.is_damaged || !tables_are_good(keeper->tables)))
        hindrance = "this node cannot read its stored observations just now";
    keeper->live.is_damaged |= was_damaged;
    if (hindrance != NULL) {
        err = explain(&reading.detail,
                      tables_are_good(keeper->tables) ? APM_ERR_BUSY : APM_ERR_DB_UNREACHABLE, "%s",
                      hindrance);
        reading.waits = clock_mono_ms() < letter->came_ms + PATIENCE_MS;
    }
    char *text = err == APM_OK && !reading.waits ? json_show(reading.answer, JSON_COMPACT) : NULL;
    if (text != NULL && strlen(text) > JSON_BYTES_MAX)
        err = explain(&reading.detail, APM_ERR_TOO_LARGE,
                      "the answer has more than 1 MiB: name an id and a kind");
    if (!reading.waits && err == APM_OK)
        reply(server, letter, err, log_text(text));
    else if (!reading.waits)
        requests_refuse(server, letter, err, reading.detail.text);
    free(text);
    json_decref(reading.answer);
    json_decref(reading.list);
    return !reading.waits;
}
