/* Which rows the registry's catalogue takes from a table or a peer, and in which order. */
#include "services/schema-registry/catalogue.h"

#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_json.h"
#include "tests/support/unit.h"
#include "common/platform/schema/definition_file.h"

static struct catalogue catalogue;
static struct definition *work;

/* Under rules 1, with a genesis that binds the schemas of those, or none. */
static void begin(bool binds)
{
    struct genesis *genesis = mem_new(1, sizeof(*genesis));

    genesis->rules_version = 1;
    for (uint32_t i = 0; binds && i < n_kernel_schemas; i++) {
        if (kernel_schema_rules(&kernel_schemas[i]) > 1)
            continue;
        struct genesis_schema *bound = &genesis->schemas[genesis->n_schemas++];
        (void)snprintf(bound->type, sizeof(bound->type), "%s", kernel_schemas[i].type);
        ck_assert_int_eq(kernel_schema_digest(kernel_schemas[i].text, &bound->digest), APM_OK);
    }
    kernel_schema_derive(genesis);
    catalogue_init(&catalogue, genesis);
    free(genesis);
    ck_assert_int_eq(definition_load("work", nullptr, &work, nullptr), APM_OK);
}

static void teardown(void)
{
    catalogue_release(&catalogue);
    definition_free(work);
}

static struct schema_row row_of(const char *space, uint64_t version, uint64_t seq)
{
    struct schema_row row = {.digest = definition_digest(definition_bytes(work)),
                             .type = "work",
                             .version = version,
                             .size = definition_bytes(work).size,
                             .is_registered = true,
                             .prefix = "work/",
                             .seq = seq};

    (void)snprintf(row.space, sizeof(row.space), "%s", space);
    schema_row_seal(&row);
    return row;
}

static bool add(struct schema_row row)
{
    return catalogue_add(&catalogue, &row, definition_bytes(work));
}

START_TEST(rows_are_ordered_and_replace_those_in_their_place)
{
    begin(true);
    const size_t n_built_in = catalogue.n;

    ck_assert(add(row_of("b", 2, 9)) && add(row_of("b", 1, 4)) && add(row_of("a", 1, 7)));
    ck_assert(add(row_of("a", 1, 7)));
    ck_assert_uint_eq(catalogue.n, n_built_in + 3);
    const struct catalogue_range range = catalogue_range_of(&catalogue, "b");
    ck_assert(range.first == n_built_in + 1 && range.end == n_built_in + 3);
    json_t *json = catalogue_row_json(&catalogue, range.first);
    ck_assert_str_eq(json_string_value(json_object_get(json, "state")), "superseded");
    struct schema_row read;
    ck_assert(schema_row_read(json, &read));
    ck_assert_ptr_eq(catalogue_find(&catalogue, &read), catalogue.entries[range.first]);
    json_decref(json);

    /* It has the version of one row, and the record of the other. */
    ck_assert(add(row_of("b", 1, 9)));
    ck_assert_uint_eq(catalogue.n, n_built_in + 2);
}
END_TEST

START_TEST(a_row_that_its_bytes_contradict_is_refused)
{
    begin(true);
    const uint64_t n_changes = catalogue.n_changes;
    struct schema_row renamed = row_of("a", 1, 1), forged = renamed, garbage = renamed;
    const struct schema_row unknown = schema_row_built_in("LeaseIssued", "{}", &forged.digest);

    renamed.type[0] = 'f';
    forged.digest.b[0] ^= 1;
    garbage.digest = definition_digest(log_text("no"));
    garbage.size = 2;
    ck_assert(!add(renamed) && !add(forged) && !add(unknown));
    ck_assert(!catalogue_add(&catalogue, &garbage, log_text("no")));
    ck_assert_uint_eq(catalogue.n_changes, n_changes);
}
END_TEST

START_TEST(built_in_schemas_come_and_go_with_their_rules)
{
    const struct kernel_schema *later = kernel_schema_of("LeaseAwaited");
    struct hash digest;

    begin(true);
    const size_t n_first = catalogue.n;
    ck_assert_int_eq(kernel_schema_digest(later->text, &digest), APM_OK);
    ck_assert(add(schema_row_built_in(later->type, later->text, &digest)));
    ck_assert_uint_eq(catalogue.rules, kernel_schema_rules(later));
    ck_assert_uint_gt(catalogue.n, n_first + 1);
    catalogue_set_rules(&catalogue, 1);
    ck_assert_uint_eq(catalogue.n, n_first);
}
END_TEST

START_TEST(a_genesis_that_binds_nothing_leaves_it_empty)
{
    begin(false);
    catalogue_set_rules(&catalogue, 3);
    ck_assert(!add(row_of("a", 1, 1)));
    ck_assert_uint_eq(catalogue.n, 0);
}
END_TEST

UNIT_MAIN("catalogue", nullptr, teardown, {
    tcase_add_test(tc, rows_are_ordered_and_replace_those_in_their_place);
    tcase_add_test(tc, a_row_that_its_bytes_contradict_is_refused);
    tcase_add_test(tc, built_in_schemas_come_and_go_with_their_rules);
    tcase_add_test(tc, a_genesis_that_binds_nothing_leaves_it_empty);
})
