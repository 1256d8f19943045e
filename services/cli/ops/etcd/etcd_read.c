#include "services/cli/ops/etcd/etcd_read.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/cli/ops/etcd/move_pages.h"

constexpr unsigned FIRST_PAGE_KEYS = 16;
constexpr unsigned PAGE_NAMES_MAX = 20000;
constexpr unsigned PAGE_VALUES_MAX = 500;
#define PAGE_BYTES ((size_t)3 * MIB)
/* What a key's numbers add to a page, roughly. */
constexpr unsigned KEY_EXTRA_BYTES = 32;
/* No answer is larger. */
#define DECODED_BYTES_MAX ((size_t)64 * MIB)
#define MARK_KEY_ENDING "~apm2-export-unfinished"

struct etcd_reading {
    struct move *move;
    struct move_snapshot *snapshot;
    struct command_error *error;
    struct etcd_link *link;
    struct move_pages *pages; /* nullptr: it is the only reader */
    json_t *mark_key;
    struct buf *key, *value; /* room to decode them */
};

json_t *etcd_read_mark_key(const struct move *move)
{
    char *text = mem_printf("%s" MARK_KEY_ENDING, move->scope.ranges[0].prefix);
    json_t *key = etcd_link_of_bytes(log_text(text));

    free(text);
    return key;
}

static json_t *call(const struct etcd_reading *reading, const char *path, json_t *request)
{
    struct move *move = reading->move;

    move_pages_pause(reading->pages);
    json_t *answer = etcd_link_call(reading->link, path, request, reading->error);
    move_pages_resume(reading->pages);
    if (answer != nullptr && move->way->between != nullptr)
        move->way->between(move, reading->error);
    return answer;
}

/* ---- leases ---- */

static json_t *ask_for_lease(const struct etcd_reading *reading, int64_t id, bool wants_keys)
{
    return call(reading, "lease/timetolive",
                json_pack("{s:o, s:b}", "ID", etcd_link_of_number(id), "keys", wants_keys));
}

static size_t count_keys_outside(struct etcd_reading *reading, const json_t *keys)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(keys); i++) {
        json_t *item = json_pack("{s:O}", "key", json_array_get(keys, i));
        n += !move_scope_has(&reading->move->scope,
                             etcd_link_bytes(item, "key", reading->key, reading->error));
        json_decref(item);
    }
    return n;
}

/* etcd lists a lease's keys only to a user who may read them all. */
static void read_lease(struct etcd_reading *reading, int64_t id, bool asks_for_sharing)
{
    const struct etcd_link *link = reading->link;
    json_t *found = ask_for_lease(reading, id, asks_for_sharing);
    const bool is_denied =
        asks_for_sharing && etcd_link_excuse(link, ETCD_REFUSAL_PERMISSION, reading->error);

    if (is_denied || etcd_link_excuse(link, ETCD_REFUSAL_LARGE_ANSWER, reading->error))
        found = ask_for_lease(reading, id, false);
    struct move_lease lease = {
        .id = id,
        .ttl_s = etcd_link_number(found, "grantedTTL"),
        .is_shared = is_denied || count_keys_outside(reading, json_object_get(found, "keys")) > 0};
    if (lease.ttl_s > 0)
        move_snapshot_add_lease(reading->snapshot, lease);
    json_decref(found);
}

/* They come before the keys, because the leases of stopped clients are running out. */
static void read_all_leases(struct etcd_reading *reading)
{
    json_t *all = call(reading, "lease/leases", json_object());
    const json_t *list = json_object_get(all, "leases");

    for (size_t i = 0; i < json_array_size(list) && reading->error->err == APM_OK; i++) {
        read_lease(reading, etcd_link_number(json_array_get(list, i), "ID"), false);
        move_progress_show(&reading->move->progress, i + 1, json_array_size(list), "leases read");
    }
    move_snapshot_sort_leases(reading->snapshot);
    json_decref(all);
}

/* Reads the leases of the keys and of `known` that the snapshot lacks. */
static void read_named_leases(struct etcd_reading *reading, const struct move_snapshot *known)
{
    const struct move_snapshot *snapshot = reading->snapshot;
    struct move_snapshot wanted = {0};

    for (size_t i = 0; i < snapshot->n_keys; i++) {
        const int64_t id = snapshot->keys[i].lease;
        if (id != 0 && move_snapshot_lease(snapshot, id) == nullptr)
            move_snapshot_add_lease(&wanted, (struct move_lease){.id = id});
    }
    for (size_t i = 0; known != nullptr && i < known->n_leases; i++)
        move_snapshot_add_lease(&wanted, known->leases[i]);
    move_snapshot_sort_leases(&wanted);
    for (size_t i = 0; i < wanted.n_leases && reading->error->err == APM_OK; i++) {
        if (i == 0 || wanted.leases[i].id != wanted.leases[i - 1].id)
            read_lease(reading, wanted.leases[i].id,
                       known == nullptr && !reading->move->scope.is_whole);
        move_progress_show(&reading->move->progress, i + 1, wanted.n_leases, "leases read");
    }
    move_snapshot_release(&wanted);
}

/* ---- keys ---- */

static void add_key(struct etcd_reading *reading, const json_t *kv)
{
    const struct move_key facts = {.created = (uint64_t)etcd_link_number(kv, "create_revision"),
                                   .modified = (uint64_t)etcd_link_number(kv, "mod_revision"),
                                   .lease = etcd_link_number(kv, "lease")};
    const struct span pair[2] = {etcd_link_bytes(kv, "key", reading->key, reading->error),
                                 etcd_link_bytes(kv, "value", reading->value, reading->error)};

    if (json_equal(json_object_get(kv, "key"), reading->mark_key))
        reading->snapshot->mark = (struct move_mark){facts.modified, hash_bytes(pair[1])};
    else
        move_snapshot_add_key(reading->snapshot, facts, reading->move->prefix, pair);
}

static void add_page(struct etcd_reading *reading, const json_t *page)
{
    const json_t *kvs = json_object_get(page, "kvs");

    for (size_t i = 0; i < json_array_size(kvs) && reading->error->err == APM_OK; i++)
        add_key(reading, json_array_get(kvs, i));
}

static json_t *key_after(struct etcd_reading *reading, const json_t *kv)
{
    (void)etcd_link_bytes(kv, "key", reading->key, reading->error);
    (void)buf_char(reading->key, 0);
    return etcd_link_of_bytes(buf_span(reading->key));
}

/* ---- pages ---- */

/* A range that is read page by page. */
struct pager {
    json_t *from; /* nullptr: the last page has been read */
    json_t *end;
    bool omits_values;
    size_t n_asked; /* keys in the next request */
};

/* Aims at PAGE_BYTES, but at most doubles the page, because the next values may be far larger. */
static void resize_page(struct pager *pager, const json_t *kvs)
{
    const size_t n = json_array_size(kvs),
                 n_max = pager->omits_values ? PAGE_NAMES_MAX : PAGE_VALUES_MAX;
    size_t size = 1;

    for (size_t i = 0; i < n; i++)
        size += json_string_length(json_object_get(json_array_get(kvs, i), "key")) +
                json_string_length(json_object_get(json_array_get(kvs, i), "value")) +
                KEY_EXTRA_BYTES;
    const size_t n_fitting = 1 + n * PAGE_BYTES / size;
    pager->n_asked = 2 * pager->n_asked < n_max ? 2 * pager->n_asked : n_max;
    if (pager->n_asked > n_fitting)
        pager->n_asked = n_fitting;
}

/* Asks for fewer keys until etcd can send them. */
static json_t *next_page(struct etcd_reading *reading, struct pager *pager)
{
    json_t *page = nullptr;

    for (;; pager->n_asked /= 2) {
        page = call(reading, "kv/range",
                    json_pack("{s:O, s:o, s:I, s:b}", "key", pager->from, "range_end",
                              json_copy(pager->end), "limit", (json_int_t)pager->n_asked,
                              "keys_only", pager->omits_values));
        if (pager->n_asked == 1 ||
            !etcd_link_excuse(reading->link, ETCD_REFUSAL_LARGE_ANSWER, reading->error))
            break;
    }
    const json_t *kvs = json_object_get(page, "kvs");
    const size_t n = json_array_size(kvs);
    reading->snapshot->revision = max_u64(reading->snapshot->revision, etcd_link_revision(page));
    if (reading->snapshot->first_revision == 0)
        reading->snapshot->first_revision = reading->snapshot->revision;
    json_decref(pager->from);
    pager->from = n > 0 && json_is_true(json_object_get(page, "more"))
                      ? key_after(reading, json_array_get(kvs, n - 1))
                      : nullptr;
    resize_page(pager, kvs);
    return page;
}

/* The names of a range, which are listed one page ahead of the values. */
struct listing {
    struct pager pager;
    json_t *page; /* nullptr: none is left, or it has not been read yet */
    bool is_due;
};

static void list_ahead(struct etcd_reading *reading, struct listing *listing)
{
    if (!listing->is_due)
        return;
    listing->is_due = false;
    listing->page = next_page(reading, &listing->pager);
}

/* One large page of names, whose values are to be read. */
struct section {
    const struct etcd_reading *reading;
    const json_t *names;
    json_t *end;
    size_t n_all; /* of the range and those before it */
    struct listing *listing;
};

static json_t *bound_at(const struct section *section, size_t at)
{
    const json_t *kv = json_array_get(section->names, at);

    return kv != nullptr ? json_object_get(kv, "key") : section->end;
}

/* The names give each page its bounds, since etcd counts all keys up to a range's end. */
static void read_values(const void *context, struct move_pages *pages, struct command_error *error)
{
    const struct section *section = context;
    struct etcd_link link = etcd_link_another(section->reading->link);
    struct etcd_reading reading = *section->reading;
    struct pager values = {.n_asked = FIRST_PAGE_KEYS};
    struct move_slice slice;

    reading.error = error;
    reading.link = &link;
    reading.pages = pages;
    list_ahead(&reading, section->listing);
    while (error->err == APM_OK && move_pages_take(pages, values.n_asked, &slice)) {
        values.from = json_copy(bound_at(section, slice.first));
        values.end = bound_at(section, slice.end);
        while (values.from != nullptr && error->err == APM_OK) {
            json_t *page = next_page(&reading, &values);
            add_page(&reading, page);
            json_decref(page);
            move_progress_show(&reading.move->progress, reading.snapshot->n_keys, section->n_all,
                               "keys read from etcd");
        }
        json_decref(values.from);
    }
    etcd_link_close(&link);
}

static void read_section(struct etcd_reading *reading, struct listing *listing)
{
    const struct move_snapshot *snapshot = reading->snapshot;
    const struct pager *names = &listing->pager;
    json_t *page = listing->page;
    const struct section section = {
        .reading = reading,
        .names = json_object_get(page, "kvs"),
        .end = json_copy(names->from != nullptr ? names->from : names->end),
        .n_all = snapshot->n_keys + (size_t)etcd_link_number(page, "count"),
        .listing = listing};

    listing->page = nullptr;
    listing->is_due = names->from != nullptr;
    if (snapshot->depth == MOVE_NAMES) {
        add_page(reading, page);
        move_progress_show(&reading->move->progress, snapshot->n_keys, section.n_all,
                           "keys checked in etcd");
        list_ahead(reading, listing);
    } else {
        move_pages_read(json_array_size(section.names), read_values, &section, reading->error);
    }
    json_decref(section.end);
    json_decref(page);
}

static void read_range(struct etcd_reading *reading, const struct move_range *range)
{
    struct listing listing = {.pager = {etcd_link_of_bytes(span_of(range->from, range->size)),
                                        etcd_link_of_bytes(span_of(range->end, range->size)), true,
                                        PAGE_VALUES_MAX},
                              .is_due = true};

    list_ahead(reading, &listing);
    while (listing.page != nullptr && reading->error->err == APM_OK)
        read_section(reading, &listing);
    json_decref(listing.page);
    json_decref(listing.pager.from);
    json_decref(listing.pager.end);
}

bool etcd_read_is_unchanged(struct move *move, struct command_error *ret_error)
{
    json_t *answer = etcd_link_call(
        &move->link, "kv/range",
        json_pack("{s:o, s:b}", "key", etcd_read_mark_key(move), "count_only", true), ret_error);
    const bool is_unchanged =
        answer != nullptr && etcd_link_revision(answer) == move->source.first_revision;

    json_decref(answer);
    return is_unchanged;
}

enum apm_err etcd_read(struct move *move, const struct move_snapshot *known,
                       struct move_snapshot *snapshot, struct command_error *ret_error)
{
    struct buf key, value;
    struct etcd_reading reading = {.move = move,
                                   .snapshot = snapshot,
                                   .error = ret_error,
                                   .link = &move->link,
                                   .key = &key,
                                   .value = &value,
                                   .mark_key = etcd_read_mark_key(move)};

    buf_init(&key, DECODED_BYTES_MAX);
    buf_init(&value, DECODED_BYTES_MAX);
    if (known == nullptr && move->scope.is_whole)
        read_all_leases(&reading);
    for (size_t i = 0; i < move->scope.n; i++)
        read_range(&reading, &move->scope.ranges[i]);
    read_named_leases(&reading, known);
    move_snapshot_complete(snapshot, move->prefix);
    buf_release(&key);
    buf_release(&value);
    json_decref(reading.mark_key);
    return ret_error->err;
}
