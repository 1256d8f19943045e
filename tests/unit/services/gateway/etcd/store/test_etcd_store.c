/* etcd_store: counts, shared values and loaded history, against a table of every revision. */
#include "services/gateway/etcd/store/etcd_store.h"

#include <stdlib.h>

#include "tests/support/unit.h"

constexpr unsigned NAMES = 60;
constexpr unsigned REVISIONS = 120;
constexpr unsigned HORIZON = 70;
constexpr unsigned LOADED = 100;

/* One name at one revision. It exists if `n_changes` is not 0. */
struct cell {
    uint64_t revision, n_changes, value;
};

static struct cell table[REVISIONS][NAMES];
static char names[NAMES + 1][2];

/* A change is a delete, a put, or a step that keeps the value. */
static void draw_history(unsigned seed)
{
    for (uint32_t i = 0; i <= NAMES; i++)
        names[i][0] = (char)('A' + i);
    for (uint64_t revision = 1; revision < REVISIONS; revision++) {
        for (uint32_t i = 0; i < NAMES; i++) {
            const struct cell old = table[revision][i] = table[revision - 1][i];
            const int kind = old.n_changes > 0 ? rand_r(&seed) % 4 : 2;
            if (i == revision % NAMES || rand_r(&seed) % 30 == 0)
                table[revision][i] = (struct cell){revision, kind == 0 ? 0 : old.n_changes + 1,
                                                   kind == 1 ? old.value : revision};
        }
    }
}

static struct apm2_object object_of(uint64_t revision, uint32_t i)
{
    const struct cell *cell = &table[revision][i];

    return (struct apm2_object){names[i], &cell->value, sizeof(cell->value),
                                .revision = cell->revision, .n_changes = cell->n_changes};
}

static void follow(struct etcd_store *store, uint64_t after, uint64_t last)
{
    for (uint64_t revision = after + 1; revision <= last; revision++) {
        for (uint32_t i = 0; i < NAMES; i++) {
            struct apm2_object object = object_of(revision, i);
            if (table[revision][i].value != revision)
                object.value = nullptr;
            if (object.revision == revision)
                etcd_store_apply(store, &object, object.n_changes == 0, 0);
        }
    }
}

/* As a mirror does it: the later a name, the later the revision at which it is listed. */
static void load(struct etcd_store *store)
{
    const uint64_t first = LOADED - NAMES / 4;

    for (uint32_t i = 0; i < NAMES; i++) {
        const struct apm2_object object = object_of(first + i / 4, i);
        if (object.n_changes > 0)
            etcd_store_load(store, &object);
    }
    follow(store, first, REVISIONS - 1);
    etcd_store_trim_to(store, LOADED);
}

static bool shows(const struct etcd_store *store, uint64_t revision)
{
    size_t n_live = 0, n_changed = 0;

    for (uint32_t i = NAMES; i-- > 0;) {
        const struct apm2_object *object = etcd_store_get(store, names[i], revision);
        const struct cell *cell = &table[revision][i];
        n_live += cell->n_changes > 0;
        n_changed += cell->revision == revision && revision > store->floor;
        if ((object != nullptr) != (cell->n_changes > 0) ||
            etcd_store_count(store, names[i], names[NAMES], revision) != n_live ||
            etcd_store_count(store, "", names[i], revision) + n_live !=
                etcd_store_count(store, "", names[NAMES], revision))
            return false;
        if (object != nullptr && (object->revision != cell->revision || object->value_size != 8 ||
                                  memcmp(object->value, &cell->value, 8) != 0))
            return false;
    }
    return etcd_store_find_change(store, revision + 1) - etcd_store_find_change(store, revision) ==
           n_changed;
}

/* The search for earlier versions reaches down to `oldest`. Returns the floor. */
static uint64_t check_past(uint64_t oldest)
{
    struct etcd_pool pool = {0};
    struct etcd_store store = {.pool = &pool}, past = {&pool, true, .floor = HORIZON};

    load(&store);
    follow(&past, HORIZON, LOADED);
    for (uint64_t high = HORIZON; high > oldest && etcd_store_mark_gaps(&past) > 0; high -= 10) {
        struct etcd_store window = {.pool = &pool, .is_past = true};
        follow(&window, high - 10, high);
        etcd_store_trim_to(&window, high);
        etcd_store_fill_gaps(&past, &window);
        etcd_store_clear(&window);
    }
    etcd_store_prepend(&store, &past);
    const uint64_t floor = store.floor;
    for (uint64_t revision = floor; revision < REVISIONS; revision++)
        ck_assert_msg(shows(&store, revision), "at %d", (int)revision);
    etcd_store_trim_to(&store, REVISIONS - 1);
    ck_assert(shows(&store, REVISIONS - 1));
    ck_assert(store.n_bytes == store.n_present_bytes && pool.n_bytes == store.n_bytes &&
              pool.n_present_bytes == store.n_bytes);
    etcd_store_clear(&store);
    ck_assert(pool.n_bytes == 0 && pool.n_present_bytes == 0 && pool.values.buckets == nullptr);
    return floor;
}

START_TEST(a_loaded_store_gets_every_revision_from_the_horizon_on)
{
    for (unsigned seed = 0; seed < 20; seed++) {
        draw_history(seed);
        ck_assert_uint_eq(check_past(0), HORIZON);
    }
}
END_TEST

START_TEST(a_pruned_version_shortens_the_history_and_falsifies_none)
{
    for (unsigned seed = 0; seed < 20; seed++) {
        draw_history(seed);
        const uint64_t floor = check_past(HORIZON - 10 * (seed % 2));
        ck_assert(floor > HORIZON && floor <= LOADED);
    }
}
END_TEST

START_TEST(stores_share_a_value_only_if_it_is_equal)
{
    static const char values[2][10000] = {"a", "b"};
    struct etcd_pool pool = {0};
    struct etcd_store stores[3] = {{.pool = &pool}, {.pool = &pool}, {.pool = &pool}};

    for (int i = 0; i < 3; i++)
        etcd_store_load(&stores[i],
                        &(struct apm2_object){"k", values[i / 2], 10000, .revision = 1});
    ck_assert_uint_eq(pool.n_present_bytes / 10000, 2);
    for (int i = 0; i < 3; i++) {
        ck_assert_str_eq(etcd_store_get(&stores[i], "k", 1)->value, values[i / 2]);
        ck_assert_uint_gt(stores[i].n_bytes, 10000);
        etcd_store_clear(&stores[i]);
        ck_assert_int_eq((int)(pool.n_bytes / 10000), 2 - i);
    }
}
END_TEST

UNIT_MAIN("etcd_store", nullptr, nullptr, {
    tcase_add_test(tc, a_loaded_store_gets_every_revision_from_the_horizon_on);
    tcase_add_test(tc, a_pruned_version_shortens_the_history_and_falsifies_none);
    tcase_add_test(tc, stores_share_a_value_only_if_it_is_equal);
})
