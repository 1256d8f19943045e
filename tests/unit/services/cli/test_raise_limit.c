/* raise_limit: a value that cannot work is refused, and the limit that binds next is named. */
#include "services/cli/ops/governance/raise_limit.h"

#include "tests/support/unit.h"

static const struct row {
    const char *assignment;
    int actors_max;
    enum apm_err err;
    const char *said; /* in the message or the note; nullptr: there is no note */
} rows[] = {
    {"leases_max=4194304", 4096, APM_OK, nullptr},
    {"leases_max=65536", 4096, APM_OK, nullptr},
    {"leases_max=4194305", 4096, APM_ERR_USAGE, "at most 4194304"},
    {"actors_max=99999999999", 4096, APM_ERR_USAGE, "at most 1048576"},
    {"leases_max=1,000,000", 4096, APM_ERR_USAGE, "plain digits"},
    {"leases_max=", 4096, APM_ERR_USAGE, "plain digits"},
    {"leases_max=65535", 4096, APM_ERR_REJECTED, "is 65536, and can only be raised"},
    {"actors_max=16384", 4096, APM_OK, nullptr},
    {"actors_max=100000", 4096, APM_OK, "set-parameter capabilities_max=100000"},
    {"capabilities_max=100000", 4096, APM_OK, "set-parameter actors_max=100000"},
    {"capabilities_max=400000", 100000, APM_OK, nullptr},
};

START_TEST(an_assignment_gets_its_answer)
{
    const struct row *row = &rows[_i];
    json_t *body = json_pack("{s:{s:i, s:i, s:i}}", "parameters", "leases_max", 65536,
                             "capabilities_max", 16384, "actors_max", row->actors_max);
    struct command_error error = {0};
    struct limit_choice choice;
    char note[RAISE_NOTE_BYTES] = "";

    enum apm_err err = raise_limit_parse(row->assignment, &choice, &error);
    if (err == APM_OK)
        err = raise_limit_check(body, &choice, &error);
    ck_assert_int_eq(err, row->err);
    if (err == APM_OK)
        ck_assert(raise_limit_note(body, &choice, note) == (row->said != nullptr));
    if (row->said != nullptr)
        ck_assert_ptr_nonnull(strstr(err == APM_OK ? note : error.message, row->said));
    json_decref(body);
}
END_TEST

static const struct {
    int objects_max;
    const char *asked, *proposed;
} raises[] = {
    {1048576, "objects_max=100000", "objects_max=1048576"},
    {1048576, "object_cells_max=1048576", "object_cells_max=2097152"},
    {1048576, "room=40MiB", "room=64MiB"},
    {1048576, "objects_max=65535", "objects_max=65535"},
    {1048576, "objects_max=2000000", "objects_max=2000000"},
    {1048576, "room=65MiB", "room=65MiB"},
    {1048576, "leases_max=65536", "leases_max=65536"},
    {2000000, "objects_max=100000", "objects_max=100000"},
    {65536, "room=40MiB", "room=40MiB"},
};

START_TEST(a_raise_within_the_default_room_is_no_lowering)
{
    json_t *body = json_pack("{s:{s:i, s:i, s:i}}", "parameters", "leases_max", 65536,
                             "objects_max", raises[_i].objects_max, "object_cells_max", 2097152);
    char text[RAISE_ASSIGNMENT_BYTES];

    ck_assert_str_eq(raise_limit_keep_default(body, raises[_i].asked, text), raises[_i].proposed);
    json_decref(body);
}
END_TEST

UNIT_MAIN("raise_limit", nullptr, nullptr, {
    tcase_add_loop_test(tc, an_assignment_gets_its_answer, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, a_raise_within_the_default_room_is_no_lowering, 0, N_ELEMENTS(raises));
})
