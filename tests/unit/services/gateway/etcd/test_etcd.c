/* The decisions of the etcd API: names, plans and terms. Requests are JSON with single quotes. */
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/etcd/message/etcd_json.h"
#include "services/gateway/etcd/plan/etcd_entry.h"
#include "services/gateway/etcd/plan/etcd_parse.h"
#include "services/gateway/etcd/plan/etcd_rows.h"
#include "common/pure/etcd/etcd_term.h"
#include "tests/support/unit.h"
#include "services/gateway/etcd/store/etcd_store.h"

#define PREFIX "team/"

/* ---- names ---- */

struct sample {
    uint8_t bytes[ETCD_NAME_MAX + 8];
    size_t size;
};

static uint32_t draw(uint32_t *seed, uint32_t n)
{
    *seed = *seed * 1664525u + 1013904223u;
    return (*seed >> 16) % n;
}

/* `n_common` times the filler, and then a few bytes around the escapes. */
static struct span sample_of(uint32_t *seed, size_t n_common, uint8_t filler, struct sample *sample)
{
    static const uint8_t bytes[] = {0, 1, ' ', '!', '"', '2', '7', 'e', '}', '~', 0x7f, 0xff};

    memset(sample->bytes, filler, n_common);
    sample->size = n_common + 1 + draw(seed, 4);
    for (size_t i = n_common; i < sample->size; i++)
        sample->bytes[i] = bytes[draw(seed, sizeof(bytes))];
    return span_of(sample->bytes, sample->size);
}

static const struct {
    const char *prefix;
    size_t n_common;
    uint8_t filler;
} shapes[] = {
    {PREFIX, 0, 0},
    {"", 0, 0},
    {"a~~", 0, 0},
    {PREFIX, ETCD_NAME_MAX - 10, 'k'},
    {"", ETCD_NAME_MAX / 3 - 2, 0xff},
};

START_TEST(a_range_has_the_names_of_exactly_its_keys)
{
    const char *prefix = shapes[_i].prefix;
    uint32_t seed = 1, n_inside = 0, n_wrong = 0;

    for (int round = 0; round < 5000; round++) {
        struct sample a, b, c;
        const struct span from = sample_of(&seed, shapes[_i].n_common, shapes[_i].filler, &a);
        const struct span end = sample_of(&seed, shapes[_i].n_common, shapes[_i].filler, &b);
        const struct span key = sample_of(&seed, shapes[_i].n_common, shapes[_i].filler, &c);
        uint8_t again[ETCD_NAME_MAX];
        struct etcd_name room[2];
        struct etcd_range range;
        struct etcd_name name;
        if (!etcd_name_of_key(prefix, key, &name))
            continue;
        n_wrong += !span_eq(span_of(again, etcd_name_to_key(prefix, name.text, again)), key);
        range = etcd_range_of(prefix, from, end, room);
        bool is_inside =
            span_cmp(key, from) >= 0 && (span_cmp(key, end) < 0 || span_eq(end, span_of("", 1)));
        n_wrong += etcd_range_has(&range, name.text) != is_inside;
        n_inside += is_inside;
        if (!is_inside)
            continue;
        const struct etcd_name stem = etcd_range_stem(&range);
        n_wrong += strncmp(name.text, stem.text, strlen(stem.text)) != 0 ||
                   strlen(stem.text) < strlen(prefix);
    }
    ck_assert_uint_eq(n_wrong, 0);
    ck_assert_uint_gt(n_inside, 50);
}
END_TEST

START_TEST(names_stay_readable_and_below_the_prefix)
{
    uint8_t key[ETCD_NAME_MAX];
    struct etcd_name room[2];
    struct etcd_range range;
    struct etcd_name name;

    ck_assert(etcd_name_of_key(PREFIX, log_text("/db/a b!~"), &name));
    ck_assert_str_eq(name.text, PREFIX "/db/a!20b!21~7e");
    ck_assert(span_eq(span_of(key, etcd_name_to_key(PREFIX, PREFIX "!41~7E!", key)),
                      log_text("!41~7E!")));
    range = etcd_range_of(PREFIX, span_of("", 1), span_of("", 1), room);
    ck_assert(!etcd_range_has(&range, "team0") && !etcd_range_has(&range, "team."));
    range = etcd_range_of(PREFIX, log_text("db/"), log_text("db0"), room);
    name = etcd_range_stem(&range);
    ck_assert_str_eq(name.text, PREFIX "db/");
}
END_TEST

START_TEST(a_lease_has_one_name)
{
    const int64_t ids[] = {1, -7, INT64_MAX, INT64_MIN};
    struct etcd_name name;

    for (size_t i = 0; i < N_ELEMENTS(ids); i++) {
        ck_assert(etcd_name_of_lease(PREFIX, ids[i], &name));
        ck_assert_int_eq(etcd_name_to_lease(PREFIX, name.text), ids[i]);
        ck_assert_int_eq(etcd_name_to_lease("", name.text), 0);
    }
    ck_assert_int_eq(etcd_name_to_lease(PREFIX, PREFIX "#etcd/00000000000000AB"), 0);
    ck_assert_int_eq(etcd_name_to_lease(PREFIX, "db"), 0);
}
END_TEST

/* ---- plans ---- */

/* The store has a = 1, b = 2 and a queue. In base64, the keys a to d are YQ==, Yg==, Yw== and ZA==.
 */
static const struct apm2_object stored[] = {
    {PREFIX "Q/2a", "", 0, .revision = 4, .created_revision = 4, .n_changes = 1},
    {PREFIX "Q/2b", "", 0, .revision = 4, .created_revision = 4, .n_changes = 1},
    {PREFIX "Q/42", "", 0, .revision = 4, .created_revision = 4, .n_changes = 1},
    {PREFIX "a", "1", 1, .revision = 5, .created_revision = 3, .n_changes = 2},
    {PREFIX "b", "2", 1, .revision = 8, .created_revision = 8, .n_changes = 1,
     .lease = PREFIX "#etcd/0000000000000007"},
};

struct run {
    struct etcd_arena arena;
    struct etcd_read reads[ETCD_ITEMS_MAX + 1];
    struct etcd_plan plan;
    struct etcd_op *op;
    enum etcd_verdict verdict;
};

static void serve(struct run *run, struct etcd_read *read, uint64_t revision)
{
    read->objects = etcd_arena_new(&run->arena, N_ELEMENTS(stored), sizeof(*read->objects));
    read->is_done = true;
    read->revision = revision;
    for (size_t i = 0; i < N_ELEMENTS(stored); i++) {
        if (!etcd_range_has(read->range, stored[i].name))
            continue;
        read->count++;
        if (!read->only_counts && (read->limit == 0 || read->n < read->limit))
            read->objects[read->n++] = &stored[i];
    }
}

/* The first read is answered at revision 10, and each further one `drift` later. */
static void run_txn(struct run *run, const char *request, uint64_t drift)
{
    const struct key_space space = key_space_of((const char *[]){PREFIX}, 1, PREFIX);
    struct etcd_parser parser = {.arena = &run->arena, .prefix = PREFIX, .space = &space};
    char *text = mem_strdup(request);

    for (char *at = strchr(text, '\''); at != nullptr; at = strchr(at, '\''))
        *at = '"';
    json_t *body = json_loads(text, 0, nullptr);
    ck_assert_msg(body != nullptr, "no JSON: %s", text);
    *run = (struct run){.verdict = ETCD_PLAN_REFUSE};
    run->op =
        etcd_parse(&parser, etcd_json_read(&run->arena, &etcd__txn_request__descriptor, body));
    run->plan = (struct etcd_plan){PREFIX, run->reads, .reads_max = parser.n_items + 1};
    run->plan.error = run->arena.error;
    while (run->op != nullptr &&
           (run->verdict = etcd_plan_make(&run->plan, run->op)) == ETCD_PLAN_READ)
        for (size_t i = 0; i < run->plan.n_reads; i++)
            if (!run->reads[i].is_done)
                serve(run, &run->reads[i], 10 + drift * i);
    json_decref(body);
    free(text);
}

#define A "'key':'YQ=='"
#define B "'key':'Yg=='"
#define C "'key':'Yw=='"
#define D "'key':'ZA=='"
#define A_TO_D A ",'range_end':'ZA=='"
#define A_ON A ",'range_end':'AA=='"
#define GET(what) "{'request_range':{" what "}}"
#define PUT(what) "{'request_put':{" what "}}"
#define DELETE(what) "{'request_delete_range':{" what "}}"
#define NESTED(what) "{'request_txn':{" what "}}"
#define IF(what) "'compare':[{" what "}],"
#define THEN(ops) "'success':[" ops "]"
#define ELSE(ops) "'failure':[" ops "]"

static const struct plan_row {
    const char *request;
    uint64_t drift;
    enum etcd_verdict verdict;
    size_t n_reads, n_changes;
    enum etcd_error_kind error;
} plan_rows[] = {
    {"{" THEN(PUT(A) "," PUT(C)) "}", 0, ETCD_PLAN_WRITE, 0, 2, ETCD_OK},
    {"{}", 0, ETCD_PLAN_ANSWER, 1, 0, ETCD_OK},
    {"{" THEN(DELETE(C)) "}", 0, ETCD_PLAN_ANSWER, 1, 0, ETCD_OK},
    {"{" THEN(DELETE(A) "," DELETE(A_TO_D)) "}", 0, ETCD_PLAN_WRITE, 2, 2, ETCD_OK},
    /* Compares. */
    {"{" IF(A ",'version':2") THEN(PUT(A)) "}", 0, ETCD_PLAN_WRITE, 1, 1, ETCD_OK},
    {"{" IF(A) THEN(PUT(A)) "," ELSE(GET(A)) "}", 1, ETCD_PLAN_ANSWER, 1, 0, ETCD_OK},
    {"{" IF(B ",'target':'LEASE','lease':7") THEN(PUT(A)) "}", 0, ETCD_PLAN_WRITE, 1, 1, ETCD_OK},
    {"{" IF(C ",'target':3,'result':3") THEN(PUT(A)) "}", 0, ETCD_PLAN_ANSWER, 1, 0, ETCD_OK},
    {"{" THEN(PUT(C) "," NESTED(IF(C) THEN(PUT(D)))) "}", 0, ETCD_PLAN_WRITE, 1, 2, ETCD_OK},
    /* Reads at different revisions: a has not changed since before the first, c leaves no trace. */
    {"{" THEN(GET(C) "," GET(A)) "}", 1, ETCD_PLAN_ANSWER, 2, 0, ETCD_OK},
    {"{" THEN(GET(A) "," GET(C)) "}", 1, ETCD_PLAN_TORN, 2, 0, ETCD_OK},
    {"{" THEN(GET(A) "," GET(A_TO_D)) "}", 1, ETCD_PLAN_TORN, 2, 0, ETCD_OK},
    {"{" IF(D) THEN(PUT(C ",'ignore_value':true")) "}", 1, ETCD_PLAN_TORN, 2, 0,
     ETCD_KEY_NOT_FOUND},
    {"{" IF(D) THEN(GET(C ",'revision':9")) "}", 1, ETCD_PLAN_TORN, 2, 0, ETCD_UNIMPLEMENTED},
    /* Refusals. */
    {"{" THEN(PUT(A) "," PUT(C ",'ignore_lease':true")) "}", 0, ETCD_PLAN_REFUSE, 1, 0,
     ETCD_KEY_NOT_FOUND},
    {"{" THEN(GET(A ",'revision':11")) "}", 0, ETCD_PLAN_REFUSE, 1, 0, ETCD_FUTURE_REVISION},
    {"{" THEN(GET(A ",'revision':10")) "}", 0, ETCD_PLAN_ANSWER, 1, 0, ETCD_OK},
    {"{" THEN(GET(A ",'revision':9")) "}", 0, ETCD_PLAN_REFUSE, 1, 0, ETCD_UNIMPLEMENTED},
    {"{" ELSE(PUT(B) "," DELETE(A_TO_D)) "}", 0, ETCD_PLAN_REFUSE, 0, 0, ETCD_DUPLICATE_KEY},
    {"{" THEN(PUT(A) "," NESTED(ELSE(PUT(A)))) "}", 0, ETCD_PLAN_REFUSE, 0, 0, ETCD_DUPLICATE_KEY},
    {"{" THEN(NESTED(THEN(PUT(A)) "," ELSE(PUT(A)))) "}", 0, ETCD_PLAN_WRITE, 0, 1, ETCD_OK},
    {"{" THEN(PUT(C) "," DELETE(A_ON)) "}", 0, ETCD_PLAN_REFUSE, 1, 0, ETCD_UNIMPLEMENTED},
    {"{" THEN(DELETE(A_ON) "," PUT(C)) "}", 0, ETCD_PLAN_WRITE, 1, 3, ETCD_OK},
};

START_TEST(a_request_reads_and_writes_what_it_must)
{
    const struct plan_row *row = &plan_rows[_i];
    struct run *run = mem_new(1, sizeof(*run));

    run_txn(run, row->request, row->drift);
    ck_assert_int_eq(run->verdict, row->verdict);
    ck_assert_int_eq(run->plan.error.kind, row->error);
    ck_assert_uint_eq(run->plan.n_reads, row->n_reads);
    if (row->verdict != ETCD_PLAN_REFUSE)
        ck_assert_uint_eq(run->plan.n_changes, row->n_changes);
    if (row->verdict == ETCD_PLAN_ANSWER)
        ck_assert_uint_eq(run->plan.revision, 10);
    etcd_arena_release(&run->arena);
    free(run);
}
END_TEST

/* What the last operation returns: name, creation, change and version of each row, and the count.
 */
static const struct {
    const char *ops, *rows;
} selections[] = {
    {GET(A_TO_D ",'limit':1"), "a:3:5:2 more 2"},
    {GET(A_TO_D ",'count_only':true"), "2"},
    {GET(A_TO_D ",'sort_target':'VERSION'"), "b:8:8:1 a:3:5:2 2"},
    {GET(A_TO_D ",'sort_order':'DESCEND','limit':1"), "b:8:8:1 more 2"},
    {GET(A_TO_D ",'min_mod_revision':6,'limit':1"), "b:8:8:1 2"},
    {PUT(C) "," PUT(A) "," GET(A_TO_D), "a:3:20:3 b:8:8:1 c:20:20:1 3"},
    {DELETE(A) "," GET(A_TO_D ",'count_only':true"), "1"},
    {DELETE(B) "," DELETE(A_TO_D), "a:3:5:2 1"},
};

START_TEST(an_operation_sees_the_changes_before_it)
{
    const struct apm2_object *list[N_ELEMENTS(stored) + APM2_CHANGES_MAX];
    char *request = mem_printf("{" THEN("%s") "}", selections[_i].ops);
    struct run *run = mem_new(1, sizeof(*run));
    struct etcd_rows rows = {.list = list};
    struct buf text;

    run_txn(run, request, 0);
    const struct etcd_branch *branch = &run->op->txn.success;
    etcd_rows_select(&run->plan, &branch->ops[branch->n - 1], 20, &rows);
    buf_init(&text, 200);
    for (size_t i = 0; i < rows.n; i++)
        buf_printf(&text, "%s:%d:%d:%d ", list[i]->name + strlen(PREFIX),
                   (int)list[i]->created_revision, (int)list[i]->revision, (int)list[i]->n_changes);
    buf_printf(&text, "%s%d", rows.has_more ? "more " : "", (int)rows.count);
    ck_assert_str_eq(buf_str(&text), selections[_i].rows);
    buf_release(&text);
    etcd_arena_release(&run->arena);
    free(run);
    free(request);
}
END_TEST

START_TEST(what_is_not_decided_is_no_refusal)
{
    static const char *const names[] = {"UNDECIDED", "CLOSED",      "TIMED_OUT",       "BUSY",
                                        "REJECTED",  "NOT_CURRENT", "OBJECT_TOO_LATE", "NEW_NAME"};

    for (size_t i = 0; i < N_ELEMENTS(names); i++) {
        const struct etcd_error_row *row = etcd_error_row(etcd_error_of_name(names[i]));
        ck_assert_msg(row->status == 503 && row->code == 14, "%s", names[i]);
    }
    ck_assert(etcd_error_is_passing("UNDECIDED") && etcd_error_is_passing("NOT_CURRENT"));
    ck_assert(!etcd_error_is_passing("DENIED") && !etcd_error_is_passing("PROGRAM_TOO_OLD"));
}
END_TEST

/* ---- the store ---- */

constexpr unsigned NAMES = 40;
constexpr unsigned REVISIONS = 600;

/* `written` has each name's last revision, or 0. */
static bool store_shows(const struct etcd_store *store, uint64_t revision, const uint64_t *written)
{
    struct etcd_store_walk walk = etcd_store_walk(store, "", ETCD_NAMES_END, revision);

    for (uint32_t i = 0; i < NAMES; i++) {
        const struct apm2_object *object =
            etcd_store_get(store, (const char[]){(char)('A' + i), 0}, revision);
        if (object == nullptr ? written[i] != 0
                              : object != etcd_store_next(&walk) ||
                                    memcmp(object->value, &written[i], sizeof(*written)) != 0)
            return false;
    }
    return etcd_store_next(&walk) == nullptr;
}

START_TEST(the_store_has_every_revision_from_its_floor_on)
{
    static uint64_t written[REVISIONS][NAMES];
    struct etcd_store store = {.index.random = 1};
    uint32_t seed = 1, n_live = 0;

    for (uint64_t revision = 1; revision < REVISIONS; revision++) {
        memcpy(written[revision], written[revision - 1], sizeof(written[0]));
        for (uint32_t i = draw(&seed, NAMES); i < NAMES; i += 1 + draw(&seed, NAMES)) {
            const struct apm2_object object = {(const char[]){(char)('A' + i), 0}, &revision,
                                               sizeof(revision), .revision = revision};
            written[revision][i] = draw(&seed, 3) == 0 ? 0 : revision;
            etcd_store_apply(&store, &object, written[revision][i] == 0, 0);
        }
        if (draw(&seed, 5) != 0)
            etcd_store_trim(&store);
        uint64_t old = store.floor + draw(&seed, (uint32_t)(revision - store.floor) + 1);
        ck_assert(store_shows(&store, store.floor, written[store.floor]) &&
                  store_shows(&store, old, written[old]));
    }
    while (store.log_first < store.log_end)
        etcd_store_trim(&store);
    for (uint32_t i = 0; i < NAMES; i++)
        n_live += written[REVISIONS - 1][i] != 0;
    ck_assert(store.n_bytes == store.n_present_bytes && store.index.n_keys == n_live);
    etcd_store_clear(&store);
}
END_TEST

/* ---- terms ---- */

START_TEST(a_lease_lasts_a_whole_ttl_from_the_request)
{
    static const uint64_t blocks_behind_ms[] = {0, 100, 101, 1900, 30000};
    const uint64_t now_ms = 1000000, block_ms = now_ms - blocks_behind_ms[_i];
    struct etcd_term term = etcd_term_begin(now_ms, 10);
    uint32_t n_writes = 1;

    while (!etcd_term_settle(&term, block_ms + etcd_term_ttl_ms(&term)))
        n_writes++;
    ck_assert_uint_ge(block_ms + etcd_term_ttl_ms(&term), now_ms + 10000);
    ck_assert_uint_le(block_ms + etcd_term_ttl_ms(&term), now_ms + 10000 + ETCD_TERM_MARGIN_MS);
    ck_assert_uint_eq(n_writes, blocks_behind_ms[_i] <= ETCD_TERM_MARGIN_MS ? 1 : 2);
}
END_TEST

START_TEST(a_wrong_clock_lengthens_a_lease_by_little)
{
    struct etcd_term term = etcd_term_begin(90000000, 10);

    ck_assert(!etcd_term_settle(&term, 1000000));
    ck_assert_uint_eq(etcd_term_ttl_ms(&term), 40000);
    ck_assert(etcd_term_settle(&term, 1030000));
}
END_TEST

START_TEST(a_lease_without_a_margin_waits_for_a_later_block)
{
    struct etcd_term term = etcd_term_begin(1000000, 10);

    ck_assert(etcd_term_drop_margin(&term));
    ck_assert(!etcd_term_drop_margin(&term));
    ck_assert(!etcd_term_settle(&term, 1009999));
    ck_assert_uint_eq(etcd_term_ttl_ms(&term), 10000);
    ck_assert(etcd_term_settle(&term, 1010000));
    for (uint32_t i = 1; i < ETCD_TERM_ROUNDS_MAX; i++) {
        ck_assert(!etcd_term_is_hopeless(&term));
        ck_assert(!etcd_term_settle(&term, 1009999));
    }
    ck_assert(etcd_term_is_hopeless(&term));
}
END_TEST

START_TEST(a_lease_of_a_year_fits_its_event)
{
    struct etcd_term term = etcd_term_begin(1000, INT64_C(365) * 86400);

    ck_assert_uint_eq(etcd_term_ttl_ms(&term), 31536000000);
    ck_assert(!etcd_term_settle(&term, 31536000999));
    ck_assert_uint_eq(etcd_term_ttl_ms(&term), 31536000000);
    ck_assert(etcd_term_settle(&term, 31536001000));
}
END_TEST

START_TEST(the_holder_carries_the_ttl)
{
    ck_assert_int_eq(etcd_term_ttl_of(etcd_term_holder(ETCD_TTL_MAX_S).text), ETCD_TTL_MAX_S);
    ck_assert_int_eq(etcd_term_ttl_of("etcd:ttl=99999999999999999999999s"), 0);
    ck_assert_int_eq(etcd_term_ttl_of("etcd:ttl=30"), 0);
    ck_assert_int_eq(etcd_term_ttl_of("svc-a"), 0);
    ck_assert_int_eq(etcd_term_left_s(10, 11100, 1005), 9);
    ck_assert_int_eq(etcd_term_left_s(10, 41000, 1000), 10);
    ck_assert_int_eq(etcd_term_left_s(10, 500, 1000), 0);
}
END_TEST

/* In base64: the keys Q/2a, Q/42 and Q/2b. */
#define IN_HEX "'key':'US8yYQ=='"
#define IN_DECIMAL "'key':'US80Mg=='"
#define MISNAMED "'key':'US8yYg=='"
#define IS_NEW ",'target':'CREATE'"
#define ENTER(key) PUT(key ",'lease':42")

static const struct {
    const char *request, *in_the_way;
} entries[] = {
    {"{" IF(IN_HEX IS_NEW) THEN(ENTER(IN_HEX)) "}", PREFIX "Q/2a"},
    {"{" IF(IN_HEX) THEN(GET(A) "," ENTER(IN_HEX)) "," ELSE(GET(IN_HEX)) "}", PREFIX "Q/2a"},
    {"{" IF(IN_HEX IS_NEW ",'result':'GREATER'") ELSE(ENTER(IN_HEX)) "}", PREFIX "Q/2a"},
    {"{" IF(IN_DECIMAL IS_NEW) THEN(ENTER(IN_DECIMAL)) "}", PREFIX "Q/42"},
    {"{" IF(MISNAMED IS_NEW) THEN(ENTER(MISNAMED)) "}", nullptr},
    {"{" IF(IN_HEX IS_NEW) THEN(PUT(IN_HEX)) "}", nullptr},
    {"{" IF(IN_HEX IS_NEW) THEN(ENTER(IN_HEX)) "," ELSE(PUT(A)) "}", nullptr},
    {"{" IF(A IS_NEW) THEN(ENTER(IN_HEX)) "," ELSE(GET(IN_HEX)) "}", nullptr},
    /* A proclamation of a leader whose key has been replaced. */
    {"{" IF(IN_HEX IS_NEW ",'create_revision':2") THEN(ENTER(IN_HEX)) "}", nullptr},
};

START_TEST(only_the_recipe_of_a_lock_finds_its_key_in_the_way)
{
    struct run run;

    run_txn(&run, entries[_i].request, 0);
    ck_assert(run.verdict == ETCD_PLAN_ANSWER || run.verdict == ETCD_PLAN_WRITE);
    const struct etcd_entry entry = etcd_entry_in_the_way(&run.plan, run.op);
    ck_assert_pstr_eq(entry.found != nullptr ? entry.found->name : nullptr, entries[_i].in_the_way);
    ck_assert(entry.found == nullptr || etcd_name_to_lease(PREFIX, entry.lease) == 42);
    ck_assert_str_eq(etcd_entry_suffix(INT64_MIN).text, "-8000000000000000");
    etcd_arena_release(&run.arena);
}
END_TEST

UNIT_MAIN("etcd", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_range_has_the_names_of_exactly_its_keys, 0, N_ELEMENTS(shapes));
    tcase_add_test(tc, names_stay_readable_and_below_the_prefix);
    tcase_add_test(tc, a_lease_has_one_name);
    tcase_add_loop_test(tc, a_request_reads_and_writes_what_it_must, 0, N_ELEMENTS(plan_rows));
    tcase_add_loop_test(tc, an_operation_sees_the_changes_before_it, 0, N_ELEMENTS(selections));
    tcase_add_test(tc, the_store_has_every_revision_from_its_floor_on);
    tcase_add_test(tc, what_is_not_decided_is_no_refusal);
    tcase_add_loop_test(tc, a_lease_lasts_a_whole_ttl_from_the_request, 0, 5);
    tcase_add_test(tc, a_wrong_clock_lengthens_a_lease_by_little);
    tcase_add_test(tc, a_lease_without_a_margin_waits_for_a_later_block);
    tcase_add_test(tc, a_lease_of_a_year_fits_its_event);
    tcase_add_test(tc, the_holder_carries_the_ttl);
    tcase_add_loop_test(tc, only_the_recipe_of_a_lock_finds_its_key_in_the_way, 0,
                        N_ELEMENTS(entries));
})
