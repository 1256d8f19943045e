/* Clients write, read and list a few objects. */
#include <poll.h>

#include "common/platform/os/mem.h"
#include "tests/whole/workloads/worker.h"

#define NOT_WRITTEN "REVISION_MISMATCH LEASE_NOT_HOLDER" NO_ROOM
constexpr unsigned BURST_MAX = 64;

void check_write(const struct worker *worker, const char *value, bool is_ok, uint64_t revision)
{
    trace_count("checked", "writes");
    if (is_ok && (revision == 0 || history_revision_of(value) != revision))
        violation("true answers",
                  "the write %.30s is reported at revision %" PRIu64
                  ", and the ledger says %" PRIu64,
                  value, revision, history_revision_of(value));
    if (!is_ok && !worker_got(worker, "UNDECIDED"))
        history_forbid(value);
}

static struct apm2_change new_put(const char *name)
{
    const int size = one_in(8) ? (int)draw_scale(100, 24000) : 0;
    char *value = mem_printf("%-*s", size, unique_name().text);

    return (struct apm2_change){.name = name, .value = value, .value_size = strlen(value)};
}

uint64_t read_object(struct worker *worker, const char *name)
{
    const uint64_t height = history.height;
    struct apm2_object *object = nullptr;

    if (!worker_note(worker, phrase("get %s", name).text,
                     apm2_object_get(worker->session, name, &object, &worker->detail), ""))
        return 0;
    const uint64_t revision = object != nullptr ? object->revision : 0;
    struct view view = view_new((struct selection){OF_READ_OBJECT, worker->space, name, false});
    if (object != nullptr)
        view_add_object(&view, object);
    check_view(&view, height, history.height);
    free(object);
    return revision;
}

static bool send_change(struct worker *worker, struct apm2_transaction *transaction,
                        uint64_t *ret_revision)
{
    transaction->timeout_ms = draw_timeout_ms();
    return worker_note(
        worker, phrase("change %.12s", (const char *)transaction->changes->value).text,
        apm2_objects_change(worker->session, transaction, ret_revision, &worker->detail),
        NOT_WRITTEN);
}

void step_write_objects(struct worker *worker)
{
    const struct phrase name = draw_object(), other = draw_object(), id = unique_name();
    const struct apm2_change changes[] = {new_put(name.text),
                                          {.name = other.text, .is_delete = true}};
    const struct apm2_range_expectation range = {PLAIN_PREFIX "0", PLAIN_PREFIX "2", 2,
                                                 history_revision_at(KERNEL, history.height)};
    struct apm2_expectation expectation = {name.text, 0};
    struct apm2_transaction transaction = {.size = sizeof(transaction),
                                           .expectations = &expectation,
                                           .ranges = &range,
                                           .changes = changes};
    uint64_t revision = 0;

    transaction.n_changes = strcmp(name.text, other.text) != 0 && one_in(4) ? 2 : 1;
    transaction.n_ranges = one_in(10);
    transaction.n_expectations = one_in(2);
    if (transaction.n_expectations > 0)
        expectation.revision = read_object(worker, name.text);
    /* A request id counts only until the first bundle expires, which small limits make soon. */
    transaction.request_id = !run.has_small_limits && one_in(3) ? id.text : nullptr;
    const bool is_ok = send_change(worker, &transaction, &revision);
    if (is_ok || transaction.request_id == nullptr)
        check_write(worker, changes->value, is_ok, revision);
    if (transaction.request_id != nullptr && send_change(worker, &transaction, &revision))
        check_write(worker, changes->value, true, revision);
    free((void *)changes->value);
}

/* As the gateway does for etcd's transactions: one put if a compare holds, and otherwise another.
 */
void step_write_branches(struct worker *worker)
{
    const struct phrase name = draw_object(), other = draw_object(), then = unique_name(),
                        otherwise = unique_name();
    const struct apm2_transaction transaction = {.size = sizeof(transaction),
                                                 .timeout_ms = draw_timeout_ms()};
    struct object_edits edits = {
        4,
        {{OBJECT_COMPARE, span_of_text(name.text), .skip = 2},
         {OBJECT_PUT, span_of_text(name.text), .value = span_of_text(then.text)},
         {OBJECT_SKIP, .skip = 1},
         {OBJECT_PUT, span_of_text(other.text), .value = span_of_text(otherwise.text)}}};
    struct object_edit *compare = edits.list;

    compare->property = draw(OBJECT_REVISION, OBJECT_LEASE);
    compare->relation = draw(OBJECT_EQUAL, OBJECT_NOT_EQUAL);
    if (compare->property < OBJECT_VALUE)
        compare->number =
            compare->property == OBJECT_CHANGES ? draw(0, 4) : read_object(worker, name.text);
    if (compare->property == OBJECT_VALUE)
        compare->value = span_of_text(then.text);
    if (one_in(4)) {
        compare->to = span_of_text(PLAIN_PREFIX "6");
        compare->count = 6;
    }
    const bool is_ok = worker_await(worker, phrase("branch %s", then.text).text,
                                    apm2_call_edits(worker->session, &transaction, &edits,
                                                    worker_next_call(worker), &worker->detail),
                                    NOT_WRITTEN);
    const bool has_held = history_revision_of(then.text) > 0;
    const uint64_t revision = is_ok ? apm2_call_revision(worker->call) : 0;
    check_write(worker, then.text, is_ok && has_held, revision);
    check_write(worker, otherwise.text, is_ok && !has_held, revision);
}

/* Deletes up to 100 objects of the bursts, and puts a value that may need a bundle of its own. */
static void write_large(struct worker *worker)
{
    const int size = run.has_small_limits ? 0 : (int)draw_scale(1000, 400000);
    char *value = mem_printf("%-*s", size, unique_name().text);
    const struct apm2_change put = {
        .name = PLAIN_PREFIX "large", .value = value, .value_size = strlen(value)};
    const struct apm2_range_delete range = {PLAIN_PREFIX "many/1", PLAIN_PREFIX "many/2", 100};
    struct apm2_transaction transaction = {.size = sizeof(transaction),
                                           .changes = &put,
                                           .n_changes = 1,
                                           .range_deletes = &range,
                                           .n_range_deletes = 1};
    uint64_t revision = 0;
    const bool is_ok = send_change(worker, &transaction, &revision);

    check_write(worker, value, is_ok, revision);
    free(value);
}

void put_value_of_size(struct worker *worker, const char *name, uint32_t size)
{
    char *value = mem_printf("%-*s", (int)size, unique_name().text);
    const struct apm2_change put = {.name = name, .value = value, .value_size = strlen(value)};
    struct apm2_transaction transaction = {
        .size = sizeof(transaction), .changes = &put, .n_changes = 1};
    uint64_t revision = 0;
    const bool is_ok = send_change(worker, &transaction, &revision);

    check_write(worker, value, is_ok, revision);
    free(value);
}

void put_large_value(struct worker *worker, const char *name)
{
    put_value_of_size(worker, name, draw_scale(3500, 24000));
}

/* Many calls at once from an event loop, so that the library merges them. */
void step_write_burst(struct worker *worker)
{
    const uint32_t n = draw_scale(2, BURST_MAX);
    struct pollfd done = {.fd = apm2_session_fd(worker->session), .events = POLLIN};

    for (uint32_t i = 0; i < n; i++) {
        const struct phrase name = phrase(PLAIN_PREFIX "many/%03u", draw(0, 300));
        const struct apm2_change change = new_put(name.text);
        const struct apm2_transaction transaction = {.size = sizeof(transaction),
                                                     .changes = &change,
                                                     .n_changes = 1,
                                                     .timeout_ms = draw_timeout_ms()};
        struct apm2_call *call = nullptr;
        MUST(apm2_call_change(worker->session, &transaction, &call, nullptr));
        apm2_call_set_context(call, (void *)change.value);
    }
    for (uint32_t i = 0; i < n; i++) {
        struct apm2_call *call;
        while ((call = apm2_session_next(worker->session)) == nullptr)
            (void)poll(&done, 1, -1);
        char *value = apm2_call_context(call);
        const bool is_ok = worker_note(worker, phrase("change %.12s", value).text,
                                       apm2_call_result(call, &worker->detail), NOT_WRITTEN);
        check_write(worker, value, is_ok, apm2_call_revision(call));
        apm2_call_close(&call);
        free(value);
    }
    if (run.rules >= RULES_TRANSACTIONS && n % 3 == 0)
        write_large(worker);
    job_sleep(n * 100 * MS);
}

void step_read_objects(struct worker *worker)
{
    worker_draw_space(worker);
    const char *prefix = one_in(2) ? "" : worker->space == KERNEL ? PLAIN_PREFIX : "a/";
    const struct apm2_selection selection = {
        .size = sizeof(selection), .prefix = prefix, .timeout_ms = draw_timeout_ms()};

    (void)read_object(worker, draw_known_name(worker, OF_OBJECT).text);
    const uint64_t height = history.height;
    if (!worker_await(
            worker, "list",
            apm2_call_list(worker->session, &selection, worker_next_call(worker), &worker->detail),
            ""))
        return;
    const struct apm2_objects *objects = apm2_call_objects(worker->call);
    struct view view = view_new((struct selection){OF_READ_OBJECT, worker->space, prefix, true});
    for (size_t i = 0; i < objects->n; i++) {
        if (i > 0 && strcmp(objects->list[i - 1]->name, objects->list[i]->name) >= 0)
            violation("true answers", "a list is out of order at %s", objects->list[i]->name);
        view_add_object(&view, objects->list[i]);
    }
    MUST(objects->count == objects->n &&
         (objects->n > 8 || apm2_call_json(worker->call) != nullptr));
    check_view_at_revision(&view, height, objects->revision);
}
