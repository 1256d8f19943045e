#include "services/cli/ops/etcd/caller_read.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/etcd/etcd_term.h"
#include "services/cli/ops/etcd/move_pages.h"

#define MARK_NAME "!!importing"
constexpr unsigned ASK_TIMEOUT_MS = 30000;
constexpr unsigned FIRST_PAGE_KEYS = 16;
constexpr unsigned PAGE_KEYS_MAX = 10000;
#define PAGE_BYTES ((size_t)3 * MIB)
#define PAGE_BYTES_MAX (4 * PAGE_BYTES)

struct caller_reading {
    struct move *move;
    struct move_snapshot *snapshot;
    struct command_error *error;
    struct move_pages *pages; /* nullptr: it is the only reader */
};

struct etcd_name caller_read_mark_name(const struct move *move)
{
    struct etcd_name name;

    (void)snprintf(name.text, sizeof(name.text), "%s" MARK_NAME, move->prefix);
    return name;
}

json_t *caller_read_ask(const struct move *move, const char *verb, json_t *args,
                        struct command_error *ret_error)
{
    char *question = json_dumps(args, JSON_COMPACT), *text = nullptr;
    struct apm2_error_detail why;

    if (!apm2_session_ask(move->reading->library,
                          &(struct apm2_question){verb, question, ASK_TIMEOUT_MS}, &text, &why))
        (void)command_fail_detail(ret_error, &why);
    json_t *answer = text != nullptr ? json_loads(text, 0, nullptr) : nullptr;
    json_decref(args);
    free(question);
    free(text);
    return answer;
}

/* ---- leases ---- */

/* A lease that was not granted through etcd's API gets the TTL 0. */
static void add_leases(const struct caller_reading *reading, const char *page)
{
    json_t *answer = json_loads(page, 0, nullptr);
    const json_t *rows = json_object_get(answer, "leases");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const struct move_lease lease = {
            .id = etcd_name_to_lease(reading->move->prefix, json_text(row, "resource")),
            .ttl_s = etcd_term_ttl_of(json_text(row, "holder"))};
        if (lease.id != 0)
            move_snapshot_add_lease(reading->snapshot, lease);
    }
    json_decref(answer);
}

static void read_leases(const struct caller_reading *reading)
{
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;
    struct etcd_name prefix;

    if (reading->error->err != APM_OK || !etcd_name_of_leases(reading->move->prefix, &prefix))
        return;
    char *args = json_into_text(json_pack("{s:s}", "prefix", prefix.text), JSON_COMPACT);
    if (!apm2_call_confirm(reading->move->reading->library,
                           &(struct apm2_question){"leases", args, ASK_TIMEOUT_MS}, &call, &why) ||
        !apm2_call_wait(call, APM2_FOREVER) || !apm2_call_result(call, &why))
        (void)command_fail_detail(reading->error, &why);
    for (bool is_last = reading->error->err != APM_OK; !is_last;) {
        char *page = apm2_call_next_page(call, &is_last);
        add_leases(reading, page);
        free(page);
    }
    move_snapshot_sort_leases(reading->snapshot);
    apm2_call_close(&call);
    free(args);
}

/* ---- keys ---- */

/* nullptr: it has failed, or had failed before. */
static struct apm2_objects *list(struct caller_reading *reading, struct apm2_selection selection)
{
    struct move *move = reading->move;
    struct apm2_objects *found = nullptr;
    struct apm2_error_detail why;

    selection.size = sizeof(selection);
    if (reading->error->err != APM_OK)
        return nullptr;
    move_pages_pause(reading->pages);
    const bool is_listed = apm2_objects_list(move->reading->library, &selection, &found, &why);
    move_pages_resume(reading->pages);
    if (!is_listed) {
        (void)command_fail_detail(reading->error, &why);
        return nullptr;
    }
    reading->snapshot->revision = max_u64(reading->snapshot->revision, found->revision);
    if (move->way->between != nullptr)
        move->way->between(move, reading->error);
    return found;
}

static void add_object(struct caller_reading *reading, const struct apm2_object *object)
{
    const char *prefix = reading->move->prefix;
    struct move_key facts = {.created = object->created_revision,
                             .modified = object->revision,
                             .lease = etcd_name_to_lease(prefix, object->lease)};
    uint8_t key[ETCD_NAME_MAX];
    const struct span pair[2] = {span_of(key, etcd_name_to_key(prefix, object->name, key)),
                                 span_of(object->value, object->value_size)};

    if (object->lease != nullptr && facts.lease == 0)
        facts.flaw = MOVE_FOREIGN_LEASE;
    move_snapshot_add_key(reading->snapshot, facts, prefix, pair);
}

/* Adds the objects of the page, and returns how many keys the next one should have. */
static size_t add_page(struct caller_reading *reading, const struct apm2_objects *page,
                       size_t n_asked)
{
    size_t size = 1;

    for (size_t i = 0; i < page->n; i++) {
        /* In etcd, nothing would delete a lease's stand-in, and its lock would never be free. */
        if (page->list[i]->lease != nullptr ||
            !etcd_name_is_of_stand_in(span_of_text(page->list[i]->name)))
            add_object(reading, page->list[i]);
        size += page->list[i]->value_size;
    }
    return min_u64(min_u64(4 * n_asked, PAGE_KEYS_MAX), 1 + n_asked * PAGE_BYTES / size);
}

/* The names of a range, whose values are to be read. */
struct named_range {
    const struct caller_reading *reading;
    const struct apm2_objects *names;
    const char *end;
    size_t n_before; /* keys of earlier ranges */
};

/* The names give each page its bounds, since validators count all objects up to a range's end.
 * Returns how many keys the next page should have. */
static size_t read_slice(struct caller_reading *reading, const struct named_range *range,
                         struct move_slice slice)
{
    const struct apm2_objects *names = range->names;
    size_t n_asked = slice.end - slice.first;

    for (size_t at = slice.first; at < slice.end && reading->error->err == APM_OK;) {
        const size_t next = min_u64(at + n_asked, slice.end);
        struct apm2_objects *page =
            list(reading, (struct apm2_selection){.from = names->list[at]->name,
                                                  .to = next < names->n ? names->list[next]->name
                                                                        : range->end,
                                                  .bytes_max = PAGE_BYTES_MAX});
        if (page != nullptr) {
            n_asked = add_page(reading, page, next - at);
            at = next;
        } else if (reading->error->err == APM_ERR_TOO_LARGE && n_asked > 1) {
            *reading->error = (struct command_error){0};
            n_asked = (n_asked + 7) / 8;
        }
        apm2_objects_free(&page);
        move_progress_show(&reading->move->progress, reading->snapshot->n_keys - range->n_before,
                           names->n, "keys read from the caller");
    }
    return n_asked;
}

static void read_values(const void *context, struct move_pages *pages, struct command_error *error)
{
    const struct named_range *range = context;
    struct caller_reading reading = *range->reading;
    size_t n_asked = FIRST_PAGE_KEYS;
    struct move_slice slice;

    reading.error = error;
    reading.pages = pages;
    while (error->err == APM_OK && move_pages_take(pages, n_asked, &slice))
        n_asked = read_slice(&reading, range, slice);
}

static void read_range(struct caller_reading *reading, const struct move_range *keys)
{
    struct etcd_name room[2];
    const struct etcd_range range =
        etcd_range_of(reading->move->prefix, span_of(keys->from, keys->size),
                      span_of(keys->end, keys->size), room);

    if (range.kind != ETCD_RANGE_MANY)
        return;
    const char *end = strcmp(range.to, ETCD_NAMES_END) != 0 ? range.to : nullptr;
    struct apm2_objects *names =
        list(reading, (struct apm2_selection){.from = range.from, .to = end, .omits_values = true});
    if (names != nullptr && reading->snapshot->depth == MOVE_NAMES)
        (void)add_page(reading, names, 0);
    else if (names != nullptr)
        move_pages_read(names->n, read_values,
                        &(struct named_range){reading, names, end, reading->snapshot->n_keys},
                        reading->error);
    apm2_objects_free(&names);
}

static void read_mark(struct caller_reading *reading)
{
    const struct etcd_name name = caller_read_mark_name(reading->move);
    struct apm2_objects *found = list(reading, (struct apm2_selection){.name = name.text});

    if (found != nullptr && found->n > 0)
        reading->snapshot->mark = (struct move_mark){
            found->list[0]->revision,
            hash_bytes(span_of(found->list[0]->value, found->list[0]->value_size))};
    apm2_objects_free(&found);
}

/* ---- which leases belong to the snapshot ---- */

static void find_shared_leases(struct caller_reading *reading)
{
    const struct move *move = reading->move;
    const uint64_t revision = reading->snapshot->revision;
    struct apm2_objects *all =
        list(reading, (struct apm2_selection){.prefix = move->prefix, .omits_values = true});
    uint8_t key[ETCD_NAME_MAX];

    for (size_t i = 0; all != nullptr && i < all->n; i++) {
        const struct apm2_object *object = all->list[i];
        struct move_lease *lease =
            move_snapshot_lease(reading->snapshot, etcd_name_to_lease(move->prefix, object->lease));
        if (lease != nullptr &&
            !move_scope_has(&move->scope,
                            span_of(key, etcd_name_to_key(move->prefix, object->name, key))))
            lease->is_shared = true;
    }
    reading->snapshot->revision = revision;
    apm2_objects_free(&all);
}

static void select_leases(struct move_snapshot *snapshot, bool keeps_unused)
{
    bool *is_used = mem_new(snapshot->n_leases + 1, sizeof(*is_used));
    size_t n = 0;

    for (size_t i = 0; i < snapshot->n_keys; i++) {
        struct move_key *key = &snapshot->keys[i];
        const struct move_lease *lease = move_snapshot_lease(snapshot, key->lease);
        if (lease != nullptr && lease->ttl_s == 0) {
            key->flaw = MOVE_FOREIGN_LEASE;
            key->lease = 0;
        } else if (lease != nullptr) {
            is_used[lease - snapshot->leases] = true;
        }
    }
    for (size_t i = 0; i < snapshot->n_leases; i++)
        if (snapshot->leases[i].ttl_s > 0 && (is_used[i] || keeps_unused))
            snapshot->leases[n++] = snapshot->leases[i];
    snapshot->n_leases = n;
    free(is_used);
}

/* The first reading takes the leases first, because those of stopped clients are running out. Later
 * ones take them last, so that a key which has ended with its lease is not taken for deleted. */
enum apm_err caller_read(struct move *move, const struct move_snapshot *known,
                         struct move_snapshot *snapshot, struct command_error *ret_error)
{
    struct caller_reading reading = {.move = move, .snapshot = snapshot, .error = ret_error};

    if (known == nullptr)
        read_leases(&reading);
    read_mark(&reading);
    for (size_t i = 0; i < move->scope.n; i++)
        read_range(&reading, &move->scope.ranges[i]);
    if (known != nullptr)
        read_leases(&reading);
    select_leases(snapshot, known != nullptr || move->scope.is_whole);
    if (known == nullptr && !move->scope.is_whole && snapshot->n_leases > 0)
        find_shared_leases(&reading);
    move_snapshot_complete(snapshot, move->prefix);
    return ret_error->err;
}
