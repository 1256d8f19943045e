/* import_room: the advice for an import that does not fit, by the table in docs/storage.md. */
#include "services/cli/ops/etcd/import_room.h"

#include "tests/support/unit.h"

static const struct row {
    int rules;
    size_t n_keys, key_bytes, n_leases;
    const char *left; /* what the validators tell; nullptr: nothing */
    const char *hint; /* nullptr: it fits */
} rows[] = {
    {5, 1000, 1024, 10, nullptr, nullptr},
    {5, 524288, 2048, 0, nullptr, "room=1024MiB"},
    {5, 200000, 20, 0, nullptr, "room=49MiB"},
    {5, 1, 20, 64000, nullptr, "room=1000MiB"},
    {5, 3000000, 20, 0, nullptr, "cannot go high enough"},
    {5, 30720, 1024, 0, "{\"object_cells_max\": {\"left\": 98304}}", "room=30MiB"},
    {5, 1000, 1024, 0, "{\"objects_max\": {\"left\": 160, \"quota\": true}}", "quotas"},
};

START_TEST(the_hint_names_what_suffices)
{
    const struct row *row = &rows[_i];
    const struct move_snapshot snapshot = {.n_keys = row->n_keys,
                                           .n_leases = row->n_leases,
                                           .n_bytes = row->n_keys * row->key_bytes,
                                           .n_cells = row->n_keys * ((row->key_bytes + 255) / 256)};
    json_t *parameters =
        json_pack("{s:{s:i, s:i, s:i, s:i}}", "parameters", "rules_version", row->rules,
                  "leases_max", 65536, "objects_max", 65536, "object_cells_max", 262144);
    json_t *left = row->left != nullptr ? json_loads(row->left, 0, nullptr) : nullptr;
    struct command_error error = {0};

    ck_assert_int_eq(import_room_check(&snapshot, parameters, left, &error),
                     row->hint != nullptr ? APM_ERR_REJECTED : APM_OK);
    ck_assert_msg(row->hint == nullptr || strstr(error.hint, row->hint) != nullptr, "%s",
                  error.hint);
    json_decref(parameters);
    json_decref(left);
}
END_TEST

UNIT_MAIN("import_room", nullptr, nullptr,
          { tcase_add_loop_test(tc, the_hint_names_what_suffices, 0, N_ELEMENTS(rows)); })
