/* What a plan checks of types, names and typed objects before anybody signs. */
#include "tests/support/plan_rig.h"

/* Checks the plan's acts and what it says, and releases the snapshot. */
static void assert_plan(struct snapshot *snapshot, const struct plan_options *options,
                        const struct row *row)
{
    struct plan plan = {.snapshot = snapshot, .options = options};
    struct consortium_file *file = parse(row->file, &plan.error);

    ck_assert_msg(file != nullptr, "%s", plan.error.message);
    plan.file = file;
    ck_assert_msg(plan_make(&plan) == (row->acts != nullptr), "%s", plan.error.message);
    if (row->acts != nullptr)
        assert_report(&plan, row);
    else
        assert_says(plan.error.message, row->said);
    plan_release(&plan);
    consortium_file_destroy(&file);
    snapshot_release(snapshot);
}

#define LOG(more) "{type: t, " more "steps: {t.Put: {to: none}}}"
#define ONE_TYPE ONE LOCKS "types: {x/: " LOG("") "}"

static const struct room_row {
    struct row row;
    uint32_t n_types, n_digits; /* of other members, at t0/, t1/ and so on */
    uint32_t n_names, n_names_in_use;
} room_rows[] = {
    {{ONE_TYPE, {{A}}, .acts = "SchemaRegistered "}, .n_types = 255},
    {{ONE_TYPE, {{A}}, .said = "at most 256 types"}, .n_types = 256},
    {{ONE LOCKS "types: {t0/: " LOG("") "}", {{A}}, .acts = "SchemaRegistered "}, .n_types = 256},
    /* Each of these types takes 32 KiB. */
    {{ONE_TYPE, {{A}}, .said = "1024 KiB of types"}, .n_types = 32, .n_digits = 32723},
    {{ONE LOCKS "types: {t0/: " LOG("") ", x/: " LOG("") "}",
      {{A}},
      .acts = "SchemaRegistered SchemaRegistered "},
     .n_types = 32,
     .n_digits = 32723},
    {{TWO LOCKS, {{A}}, .acts = "+@b:l=2 "}, .n_names = 1024, .n_names_in_use = 1023},
    {{TWO LOCKS, {{A}}, .said = "NAMES_FULL"}, .n_names = 1024, .n_names_in_use = 1024},
};

START_TEST(a_plan_without_room_is_refused)
{
    static char prefixes[256][16], digits[40000];
    const struct room_row *room = &room_rows[_i];
    struct snapshot snapshot = snapshot_of(&room->row);

    snapshot.n_names_in_use = room->n_names_in_use;
    snapshot.names = json_object();
    for (uint32_t i = 0; i < room->n_names; i++) {
        (void)snprintf(digits, sizeof(digits), "%064u", i);
        ck_assert_int_eq(json_object_set_new(snapshot.names, digits, json_string("Ann")), 0);
    }
    (void)snprintf(digits, sizeof(digits), "%0*u", (int)room->n_digits, 0u);
    json_t *json = json_pack("{s:s, s:s, s:{s:{s:s}}}", "type", "t", "description", digits, "steps",
                             "t.Put", "to", "none");
    snapshot.types = mem_new(room->n_types + 1, sizeof(*snapshot.types));
    for (size_t *n = &snapshot.n_types; *n < room->n_types; ++*n) {
        (void)snprintf(prefixes[*n], sizeof(prefixes[*n]), "t%u/", (unsigned int)*n);
        snapshot.types[*n].prefix = prefixes[*n];
        ck_assert_int_eq(definition_of_json(json, nullptr, &snapshot.types[*n].definition, nullptr),
                         APM_OK);
        if (room->n_digits > 0)
            ck_assert_uint_eq(definition_weight(snapshot.types[*n].definition), 32 * KIB);
    }
    json_decref(json);
    assert_plan(&snapshot, &(struct plan_options){.allows_breaking = false}, &room->row);
}
END_TEST

#define STRANDED(name) "\"stranded_objects\": [{\"name\": \"" name "\""
#define NONE_STRANDED "\"stranded_objects\": []"

static const struct object_row {
    struct row row;
    const char *member;
    int creator;
    bool releases;
    const char *named;
    const char *payer; /* not nullptr: it is a plain object */
    bool has_lease;
} object_rows[] = {
    {{ONE LOCKS, {{A}, {B}}, .acts = "-B! ", .said = STRANDED("s/1")}, "b", .creator = 2},
    {{ONE LOCKS,
      {{A}, {B}},
      .acts = "-B! ObjectsTransacted ",
      .said = "s/1, if it was created at revision 7"},
     "b",
     2,
     .releases = true},
    {{ONE LOCKS, {{A}, {B}}, .acts = "-B! ", .said = NONE_STRANDED}, "a", 3, .releases = true},
    /* Without a member, an object depends on its creator's key. The cluster remembers that 5
       became 6. */
    {{ONE LOCKS, {{A}}, .acts = "ObjectsTransacted "}, "", 3, .releases = true},
    {{ONE LOCKS, {{A}, {BELOW("A", "w", 6)}}, .acts = ""}, "", 5, .releases = true},
    {{ONE LOCKS, {{A}, {B}, {BELOW("B", "w", 3)}}, .acts = "-B! ", .said = STRANDED("s/1")},
     "",
     .creator = 3},
    {{ONE LOCKS,
      {{BRANCH("A", "a", 2, 2)}},
      .lost = "a",
      .acts = "A>a=1 ",
      .said = STRANDED("s/1")},
     "",
     .creator = 2},
    {{ONE LOCKS, {{A}}, .acts = "ObjectsTransacted "}, "a", 1, .named = "s/1"},
    {{ONE LOCKS, {{A}}, .said = "no object"}, "a", 1, .named = "s/2"},
    {{ONE LOCKS, {{A}, {B}}, .acts = "-B! ", .said = "--release-objects frees"}, "", .payer = "b"},
    {{ONE LOCKS,
      {{A}, {B}},
      .acts = "-B! ObjectsTransacted ",
      .said = "s/1, if it still has revision 9"},
     "",
     .releases = true,
     .payer = "b"},
    {{ONE LOCKS, {{A}, {B}}, .acts = "-B! "}, "", .releases = true, .payer = "a"},
    {{ONE LOCKS, {{A}, {B}}, .acts = "-B! "},
     "",
     .releases = true,
     .payer = "b",
     .has_lease = true},
};

START_TEST(a_plan_lists_and_deletes_what_nobody_can_move)
{
    const struct object_row *it = &object_rows[_i];
    struct snapshot snapshot = snapshot_of(&it->row);

    snapshot.objects = mem_new(++snapshot.n_objects, sizeof(*snapshot.objects));
    snapshot.objects[0] = (struct snapshot_object){.name = "s/1",
                                                   .member = it->member,
                                                   .payer = it->payer != nullptr ? it->payer : "",
                                                   .creator = key_of(it->creator),
                                                   .created = 7,
                                                   .revision = 9,
                                                   .has_lease = it->has_lease,
                                                   .awaits_creator = it->payer == nullptr};
    assert_plan(&snapshot,
                &(struct plan_options){.lost = {it->row.lost != nullptr, {it->row.lost}},
                                       .objects = {it->named != nullptr, {it->named}},
                                       .releases_objects = it->releases},
                &it->row);
}
END_TEST

UNIT_MAIN("plan_types", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_plan_without_room_is_refused, 0, N_ELEMENTS(room_rows));
    tcase_add_loop_test(tc, a_plan_lists_and_deletes_what_nobody_can_move, 0,
                        N_ELEMENTS(object_rows));
})
