/*
 * object_query, name_order, stream_objects: a model follows the records of random blocks. Lists of
 * the present and of earlier heights, and the changes that watchers get, have to agree with it.
 */
#include "services/consensus/authority/query/object_query.h"

#include "common/platform/json/read_json.h"
#include "common/pure/stream/stream_objects.h"
#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/reads/forms/object_page.h"
#include "tests/support/object_rig.h"
#include "tests/support/unit.h"

constexpr unsigned N_BLOCKS = 700;
constexpr unsigned PAST = 16;
constexpr unsigned ENTRIES_MAX = 512;

struct model {
    uint64_t n_records;
    struct modelled {
        uint64_t revision, created, n_changes;
        struct hash digest;
        char lease[8];
    } objects[RANDOM_OBJECTS];
};

static struct model past[PAST], now; /* by height */
static uint32_t n_seen[OBJECT_HAS_EXPIRED + 1], n_outcomes[256];
static struct object_page_room room;

static struct modelled *modelled_of(struct span name)
{
    uint32_t i = 0;

    while (!span_eq(name, random_object_name(i)))
        i++;
    return &now.objects[i];
}

static bool is_like(const struct object_fact *fact, const struct modelled *object)
{
    const struct hash digest = hash_bytes(fact->value);

    return fact->revision == object->revision && fact->created == object->created &&
           fact->n_changes == object->n_changes && span_eq(fact->lease, text(object->lease)) &&
           (fact->omits_value || hash_eq(&digest, &object->digest));
}

/* ---- records, and the changes that follow from them ---- */

static void expect_change(struct reader *changes, enum object_change_kind kind, struct span name)
{
    struct object_change change;

    ck_assert(object_change_read(changes, &change));
    ck_assert(change.kind == kind && span_eq(change.fact.name, name));
    ck_assert_uint_eq(change.fact.revision, now.n_records);
    ck_assert(kind != OBJECT_WAS_PUT ||
              (!change.fact.omits_value && is_like(&change.fact, modelled_of(name))));
    if (kind != OBJECT_WAS_PUT)
        *modelled_of(name) = (struct modelled){.revision = 0};
    n_seen[kind]++;
}

static void follow_put(const struct object_edit *edit)
{
    struct modelled *object = modelled_of(edit->name);

    *object =
        (struct modelled){now.n_records, object->revision != 0 ? object->created : now.n_records,
                          object->n_changes + 1, hash_bytes(edit->value), ""};
    (void)span_to_text(edit->lease, object->lease, sizeof(object->lease));
}

static void follow_edits(const struct stream_entry *entry, struct reader *changes)
{
    struct object_edits edits;
    bool holds = true;

    object_edits_reopen(entry->topic.objects, &edits);
    for (uint32_t i = 0; i < edits.n; i++)
        holds &= !edits.list[i].has_if_revision ||
                 edits.list[i].if_revision == modelled_of(edits.list[i].name)->revision;
    n_outcomes[entry->record.code]++;
    ck_assert(entry->record.code != (holds ? OUTCOME_REVISION_MISMATCH : OUTCOME_APPLIED));
    for (uint32_t i = 0; i < edits.n && entry->record.code == OUTCOME_APPLIED; i++) {
        const struct object_edit *edit = &edits.list[i];
        struct stream_filter filter = {.n = 0};
        stream_filter_add(&filter, stream_key_of_prefix(span_of(edit->name.data, 1)));
        ck_assert(!object_edit_writes(edit) || stream_filter_selects(&filter, &entry->topic));
        ck_assert(object_edit_writes(edit) ==
                  stream_topic_has_object(&entry->topic, edit->name, false));
        if (edit->action == OBJECT_PUT) {
            follow_put(edit);
            expect_change(changes, OBJECT_WAS_PUT, edit->name);
        } else if (edit->action == OBJECT_DELETE && modelled_of(edit->name)->revision != 0) {
            expect_change(changes, OBJECT_WAS_DELETED, edit->name);
        }
    }
}

static void follow_record(const struct stream_segment *segment, uint64_t position)
{
    static uint8_t bytes[STREAM_ITEM_BYTES_MAX];
    const struct stream_entry *entry = stream_entry_at(segment, STREAM_RECORDS, position);
    struct wire_stream_objects item = {.position = position};
    size_t size = stream_entry_at(segment, STREAM_OBJECTS, position) == nullptr
                      ? 0
                      : stream_objects_encode(segment, &(struct eras){.n = 1}, position, bytes);

    ck_assert(size == 0 ||
              wire_decode_as(WIRE_stream_objects, span_of(bytes, size), &item) == WIRE_OK);
    ck_assert_uint_eq(item.position, now.n_records++);
    struct reader changes = reader_of(item.changes);
    if (entry->topic.type == EVENT_ObjectsChanged) {
        follow_edits(entry, &changes);
    } else if (entry->topic.type == EVENT_ObjectExpired) {
        ck_assert_str_ne(modelled_of(entry->topic.objects)->lease, "");
        expect_change(&changes, OBJECT_HAS_EXPIRED, entry->topic.objects);
    }
    if (size > 0 && entry->n_before + entry->n_after > 0) {
        ck_assert_uint_eq(reader_array(&changes, 2), 2);
        ck_assert_uint_eq(reader_u64(&changes), entry->n_before);
        ck_assert_uint_eq(reader_u64(&changes), entry->n_after);
    }
    ck_assert(reader_is_done(&changes));
}

static void follow_block(const struct world *world, const struct wire_header *header)
{
    static struct stream_entry entries[ENTRIES_MAX];
    const struct ledger_block block = {header->height, world->bundles, world->n_bundles};
    struct stream_segment segment = {.first_seq = now.n_records, .entries = entries};
    struct records records;

    ck_assert_int_eq(records_begin(&records, execution_ledger(world->execution), &block,
                                   world->executed.outcomes),
                     RECORDS_OK);
    segment.n = stream_entries_read(&records, text("kernel"), entries, ENTRIES_MAX);
    ck_assert_uint_le(segment.n, ENTRIES_MAX);
    for (uint32_t i = 0; i < segment.n; i++)
        follow_record(&segment, segment.first_seq + i);
    past[header->height % PAST] = now;
}

/* ---- lists ---- */

static const char *read_selection(const char *args, struct object_question *ret_question)
{
    json_t *json = json_loads(args, 0, nullptr);
    struct wire_page_request request;

    ck_assert_int_eq(json_object_set_new(json, "table", json_string("objects")), 0);
    const char *flaw = read_json_parse_page(json, &request);
    if (flaw == nullptr)
        flaw = object_question_read(&request, ret_question);
    json_decref(json);
    return flaw;
}

static struct wire_page ask(const struct world *world, const char *args, uint64_t height,
                            uint64_t n_records)
{
    const struct object_search place = {
        .space = text("kernel"), .height = height, .n_records = n_records};
    struct object_question question;

    ck_assert_ptr_null(read_selection(args, &question));
    ck_assert(authority_remembers_objects(world->authority, &place, world->height));
    return object_page_fill(world->authority, &question, &place, &READ_SCOPE_ALL, &room);
}

/* Draws a question. Returns the names that it selects, a bit each. */
static uint32_t draw_selection(struct world *world, char args[64])
{
    const uint32_t kind = roll(world, 5), a = roll(world, RANDOM_OBJECTS),
                   b = roll(world, RANDOM_OBJECTS);
    const struct span name = random_object_name(a);
    uint32_t selected = 0;

    if (kind == 0)
        (void)snprintf(args, 64, "\"from\":\"%s\",\"to\":\"%s\"", name.data,
                       random_object_name(b).data);
    else
        (void)snprintf(args, 64, "\"%s\":\"%s\"",
                       kind == 1   ? "name"
                       : kind == 2 ? "after"
                                   : "prefix",
                       kind == 4 ? "" : (const char *)name.data);
    for (uint32_t i = 0; i < RANDOM_OBJECTS; i++) {
        const bool is_in[] = {i >= a && i<b, i == a, i> a,
                              strncmp((const char *)random_object_name(i).data,
                                      (const char *)name.data, name.size) == 0,
                              true};
        selected |= (uint32_t)is_in[kind] << i;
    }
    return selected;
}

static void check_list(struct world *world)
{
    const uint64_t height = world->height - roll(world, world->height < PAST ? 1 : PAST);
    const struct model *model = &past[height % PAST];
    const char *lease = roll(world, 3) == 0 ? "r/2" : "";
    const uint32_t limit = roll(world, 30), is_bare = roll(world, 2);
    char selection[64], args[160];
    uint32_t selected = draw_selection(world, selection), n = 0;
    struct object_fact fact;

    (void)snprintf(args, sizeof(args), "{%s,\"lease\":\"%s\",\"limit\":%u,\"keys_only\":%s}",
                   selection, lease, limit, is_bare ? "true" : "false");
    const struct wire_page page = ask(world, args, height, model->n_records);
    struct reader facts = reader_of(page.facts);
    for (uint32_t i = 0; i < RANDOM_OBJECTS; i++) {
        const struct modelled *object = &model->objects[i];
        if ((selected >> i & 1) == 0 || object->revision == 0 ||
            (lease[0] != 0 && strcmp(lease, object->lease) != 0) || n++ >= limit)
            continue;
        ck_assert_msg(object_fact_read(&facts, &fact) &&
                          span_eq(fact.name, random_object_name(i)) &&
                          fact.omits_value == is_bare && is_like(&fact, object),
                      "%s at height %llu", args, (unsigned long long)height);
    }
    ck_assert(reader_is_done(&facts));
    ck_assert_uint_eq(page.n_rows + page.next, n);
    ck_assert_uint_eq(page.n_records, model->n_records);
}

/* No object outlives its lease, and the counters are those of the objects. */
static void check_state(const struct world *world)
{
    uint32_t n = 0, n_cells = 0;
    struct lease_view lease;

    for (uint32_t i = 0; i < RANDOM_OBJECTS; i++) {
        const struct object_fact fact = object_of(world, random_object_name(i));
        if (fact.revision == 0)
            continue;
        ck_assert(fact.lease.size == 0 ||
                  (authority_find_lease(world->authority, text("kernel"), fact.lease, &lease) &&
                   hash_eq(&lease.id, &fact.lease_id)));
        n++;
        n_cells += (uint32_t)(fact.name.size + fact.value.size + 255) / 256;
    }
    ck_assert_uint_eq(authority_count(world->authority).objects, n);
    ck_assert_uint_eq(authority_count(world->authority).object_cells, n_cells);
}

START_TEST(lists_and_watches_agree_with_a_model)
{
    static const enum outcome usual[] = {OUTCOME_APPLIED, OUTCOME_REVISION_MISMATCH,
                                         OUTCOME_LEASE_LOST, OUTCOME_LEASE_NOT_HOLDER,
                                         OUTCOME_OBJECT_SHARE_FULL};
    struct world *world = world_with((struct authority_limits){.leases = 64,
                                                               .capabilities = 12,
                                                               .actors = 12,
                                                               .objects = 24,
                                                               .object_cells = 24,
                                                               .expiry_heights_max = 127});

    now = (struct model){.n_records = 0};
    world_watcher.block = follow_block;
    for (uint32_t i = 0; i < N_BLOCKS; i++) {
        add_random_block(world, (uint64_t)_i * N_BLOCKS + i);
        add_random_objects(world);
        (void)world_apply(world);
        check_state(world);
        for (uint32_t n = 0; n < 4; n++)
            check_list(world);
    }
    world_watcher.block = nullptr;
    for (size_t i = 0; i < N_ELEMENTS(usual); i++)
        ck_assert_msg(n_outcomes[usual[i]] > 0, "no %s", outcome_name((uint8_t)usual[i]));
    ck_assert(n_seen[OBJECT_WAS_DELETED] > 0 && n_seen[OBJECT_HAS_EXPIRED] > 0);
}
END_TEST

/* ---- more objects than a page ---- */

constexpr unsigned N_MANY = 3000;

/* In an order that is neither that of the names nor its reverse. */
static void change_many(struct world *world, uint32_t step, enum object_action action, size_t size)
{
    char name[8];

    for (uint32_t i = 0; i < N_MANY; i += step) {
        (void)snprintf(name, sizeof(name), "%04u", i * 7 % N_MANY);
        if (world->n_events % BUNDLE_EVENTS_MAX == 0)
            (void)world_bundle(world, 0);
        add_edits(world,
                  &(struct object_edits){1, {{action, text(name), .value = value_of(0, size)}}}, 0);
    }
    ck_assert_uint_eq(world_apply(world)->n_rejected, 0);
}

START_TEST(pages_of_an_earlier_height_fit_together)
{
    struct world *world = world_new();
    struct object_fact fact;
    char args[64] = "{}", name[8];
    uint32_t n = 0;

    change_many(world, 1, OBJECT_PUT, 300);
    change_many(world, 2, OBJECT_DELETE, 0);
    change_many(world, 3, OBJECT_PUT, 5);
    while (n < N_MANY) {
        const struct wire_page page = ask(world, args, 1, N_MANY);
        ck_assert(page.n_rows > 0 && page.n_rows < OBJECT_WALK_MAX);
        for (struct reader facts = reader_of(page.facts); !reader_is_done(&facts); n++) {
            (void)snprintf(name, sizeof(name), "%04u", n % N_MANY);
            ck_assert(object_fact_read(&facts, &fact) && span_eq(fact.name, text(name)));
            ck_assert(span_eq(fact.value, value_of(0, 300)));
        }
        ck_assert_uint_eq(page.next, N_MANY - n);
        (void)snprintf(args, sizeof(args), "{\"after\":\"%s\"}", name);
    }
    ck_assert_uint_eq(ask(world, "{\"keys_only\":true}", 1, N_MANY).n_rows, OBJECT_WALK_MAX);
}
END_TEST

START_TEST(large_values_push_out_only_the_past_of_objects)
{
    struct world *world = world_new();
    const struct object_edits edits = {1, {put_of("a", SMALL_VALUE_MAX)}};

    while (world->height < 10) {
        (void)world_bundle(world, 0);
        for (uint32_t i = 0; i < 50; i++)
            add_edits(world, &edits, 0);
        (void)world_apply(world);
    }
    ck_assert(!authority_remembers_objects(
        world->authority, &(struct object_search){.space = text("kernel"), .height = 1}, 10));
    ck_assert(authority_remembers(world->authority, 1, 10));
    ck_assert_uint_gt(ask(world, "{}", 6, 6 * 100 - 1).facts.size, SMALL_VALUE_MAX);
}
END_TEST

static const char *const bad_questions[] = {"{\"name\":\"\"}",
                                            "{\"name\":7}",
                                            "{\"prefix\":\"a b\"}",
                                            "{\"name\":\"a\",\"to\":\"b\"}",
                                            "{\"limit\":-1}",
                                            "{\"lease\":[]}",
                                            "{\"prefix\":\"a\",\"from\":\"b\"}"};

START_TEST(a_bad_selection_is_not_taken_for_all_objects)
{
    struct object_question question;

    for (size_t i = 0; i < N_ELEMENTS(bad_questions); i++)
        ck_assert_msg(read_selection(bad_questions[i], &question) != nullptr, "%s",
                      bad_questions[i]);
}
END_TEST

/* ---- the index ---- */

constexpr unsigned N_NAMES = 4096;

static uint32_t weight_of(const struct name_node *nodes, uint32_t slot)
{
    return slot == SLOT_NONE ? 1 : nodes[slot].n + 1;
}

/* Names in ascending order are the worst case for a tree that is not balanced. */
START_TEST(the_index_stays_balanced)
{
    static struct name_node nodes[N_NAMES];
    static uint8_t names[N_NAMES][2];
    static bool is_in[N_NAMES];
    const struct name_order order = {nodes, &names[0][0]};
    uint32_t root = SLOT_NONE, n = 0;

    for (uint32_t i = 0; i < 5 * N_NAMES; i++) {
        uint32_t slot = i < N_NAMES ? i : i * i / 7 % N_NAMES;
        memcpy(names[slot], (uint8_t[]){(uint8_t)(slot >> 8), (uint8_t)slot}, 2);
        nodes[slot].offset = 2 * slot;
        nodes[slot].size = 2;
        (is_in[slot] ? name_order_remove : name_order_insert)(&order, &root, slot);
        is_in[slot] = !is_in[slot];
    }
    for (uint32_t slot = 0; slot < N_NAMES; slot++) {
        if (!is_in[slot])
            continue;
        const uint32_t before = weight_of(nodes, nodes[slot].children[0]);
        const uint32_t after = weight_of(nodes, nodes[slot].children[1]);
        const struct name_range below = {span_of(nullptr, 0), name_order_name(&order, slot)};
        ck_assert(before <= 3 * after && after <= 3 * before);
        ck_assert_uint_eq(name_order_count(&order, root, &below), n++);
    }
    ck_assert_uint_eq(nodes[root].n, n);
}
END_TEST

UNIT_MAIN("object_query", nullptr, worlds_end, {
    tcase_add_loop_test(tc, lists_and_watches_agree_with_a_model, 0, 2);
    tcase_add_test(tc, pages_of_an_earlier_height_fit_together);
    tcase_add_test(tc, large_values_push_out_only_the_past_of_objects);
    tcase_add_test(tc, a_bad_selection_is_not_taken_for_all_objects);
    tcase_add_test(tc, the_index_stays_balanced);
})
