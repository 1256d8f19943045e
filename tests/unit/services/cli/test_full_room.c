/* full_room: a refusal names the limit that applies, and the command that raises it. */
#include "services/cli/ops/submit/full_room.h"

#include "tests/support/unit.h"

constexpr int NO_SHARE = -1;

static const struct row {
    enum outcome code;
    enum event_type type;
    int free_actors, free_capabilities; /* and as many objects and cells */
    int depth, quota;                   /* of the full share */
    const char *message, *hint;
} rows[] = {
    {OUTCOME_STATE_FULL, EVENT_LeaseIssued, 0, 0, NO_SHARE, 0, "100 leases (leases_max)",
     "set-parameter leases_max=200"},
    {OUTCOME_STATE_FULL, EVENT_LeaseAwaited, 0, 0, NO_SHARE, 0, "(leases_max)", "leases_max=200"},
    {OUTCOME_STATE_FULL, EVENT_KeyRotated, 0, 9, NO_SHARE, 0, "(actors_max)", "actors_max=40"},
    {OUTCOME_STATE_FULL, EVENT_CapabilityGranted, 0, 9, NO_SHARE, 0, "20 actors (actors_max)",
     "actors_max=40"},
    {OUTCOME_STATE_FULL, EVENT_CapabilityGranted, 1, 0, NO_SHARE, 0,
     "30 capabilities (capabilities_max)", "capabilities_max=60"},
    {OUTCOME_STATE_FULL, EVENT_NamespaceCreated, 0, 9, NO_SHARE, 0, "(actors_max)", "actors_max"},
    {OUTCOME_STATE_FULL, EVENT_CapabilityDelegated, 1, 1, NO_SHARE, 0,
     "one giver may give it; revoke", "capability list"},
    {OUTCOME_STATE_FULL, EVENT_EpochChanged, 0, 0, NO_SHARE, 0, "as before", ""},
    {OUTCOME_LEASE_SHARE_FULL, EVENT_LeaseIssued, 0, 0, 0, 0, "root c has 7 leases",
     "leases_max=200"},
    {OUTCOME_LEASE_SHARE_FULL, EVENT_LeaseIssued, 0, 0, 1, 0, "without a quota", "leases_max=200"},
    {OUTCOME_LEASE_SHARE_FULL, EVENT_LeaseIssued, 0, 0, 2, 7, "c allows 7 leases",
     "--leases-max 14"},
    {OUTCOME_LEASE_SHARE_FULL, EVENT_LeaseIssued, 0, 0, NO_SHARE, 0, "as before", ""},
    {OUTCOME_ACTOR_SHARE_FULL, EVENT_CapabilityGranted, 5, 9, 0, 0, "rest of actors_max=20",
     "actors_max=40"},
    {OUTCOME_ACTOR_SHARE_FULL, EVENT_CapabilityGranted, 9, 5, 1, 0, "free of capabilities_max=30",
     "capabilities_max=60"},
    {OUTCOME_ACTOR_SHARE_FULL, EVENT_CapabilityGranted, 5, 9, 1, 7, "c allows 7 capabilities",
     "--actors-max 14"},
    {OUTCOME_LEASE_QUEUE_FULL, EVENT_LeaseAwaited, 0, 0, NO_SHARE, 0, "places for waiters",
     "leases_max=200"},
    {OUTCOME_STATE_FULL, EVENT_ObjectsChanged, 0, 9, NO_SHARE, 0, "50 objects (objects_max)",
     "objects_max=100"},
    {OUTCOME_STATE_FULL, EVENT_ObjectsChanged, 9, 3, NO_SHARE, 0, "(object_cells_max)",
     "object_cells_max=120"},
    {OUTCOME_OBJECT_SHARE_FULL, EVENT_ObjectsChanged, 9, 9, 1, 0, "c has 7 objects",
     "objects_max=100"},
    {OUTCOME_OBJECT_SHARE_FULL, EVENT_NONE, 9, 9, 2, 32, "c allows 32 cells", "--leases-max 4"},
};

static json_t *room_of(const struct row *row, int rules, int leases_max)
{
    json_t *room = json_pack("{s:i, s:{s:{s:i, s:i}, s:{s:i, s:i}, s:{s:i, s:i}}}", "rules_version",
                             rules, "limits", "leases_max", "value", leases_max, "free", 0,
                             "actors_max", "value", 20, "free", row->free_actors,
                             "capabilities_max", "value", 30, "free", row->free_capabilities);

    json_object_update_new(json_object_get(room, "limits"),
                           json_pack("{s:{s:i, s:i}, s:{s:i, s:i}}", "objects_max", "value", 50,
                                     "free", row->free_actors, "object_cells_max", "value", 60,
                                     "free", row->free_capabilities));
    if (row->depth != NO_SHARE)
        json_object_set_new(room, "full_share",
                            json_pack("{s:s, s:s, s:i, s:i, s:i}", "limit", "objects_max", "id",
                                      "c", "depth", row->depth, "used", 7, "quota", row->quota));
    return room;
}

static struct command_error explained(const struct row *row, json_t *room)
{
    struct command_error error = {.err = APM_ERR_REJECTED, .message = "as before"};

    full_room_name(room, &(struct room_refusal){.code = row->code, .type = row->type}, &error);
    json_decref(room);
    ck_assert_int_eq(error.err, APM_ERR_REJECTED);
    return error;
}

START_TEST(a_refusal_names_its_limit)
{
    const struct row *row = &rows[_i];
    const struct command_error error = explained(row, room_of(row, 3, 100));
    const struct command_error unanswered = explained(row, nullptr);

    ck_assert_msg(strstr(error.message, row->message) != nullptr, "got %s", error.message);
    ck_assert_msg(strstr(error.hint, row->hint) != nullptr, "got %s", error.hint);
    ck_assert_str_eq(unanswered.message, "as before");
}
END_TEST

START_TEST(the_hint_fits_the_highest_value)
{
    const struct command_error high = explained(rows, room_of(rows, 3, 3000000));
    const struct command_error highest = explained(rows, room_of(rows, 3, 4194304));

    ck_assert_str_eq(high.hint, "apm2 governance set-parameter leases_max=4194304");
    ck_assert_ptr_nonnull(strstr(highest.hint, "cannot be raised further"));
}
END_TEST

START_TEST(the_hint_fits_the_grantor)
{
    static const struct row full[] = {
        {OUTCOME_LEASE_SHARE_FULL, EVENT_LeaseIssued, 0, 0, 1, 7, "`leases_max: 14`",
         "amend c --leases-max 14"},
        {OUTCOME_OBJECT_SHARE_FULL, EVENT_NONE, 9, 9, 1, 32, "`leases_max: 4`",
         "amend c --leases-max 4"},
        {OUTCOME_ACTOR_SHARE_FULL, EVENT_CapabilityGranted, 5, 9, 1, 7, "`actors_max: 14`",
         "amend c --actors-max 14"},
    };

    for (const struct row *row = full; row < full + N_ELEMENTS(full); row++) {
        json_t *joint = room_of(row, 6, 100);
        json_object_set_new(json_object_get(joint, "full_share"), "is_of_t0", json_true());
        const struct command_error of_t0 = explained(row, joint);
        const struct command_error of_key = explained(row, room_of(row, 6, 100));
        ck_assert_msg(strstr(of_t0.hint, row->message) != nullptr, "got %s", of_t0.hint);
        ck_assert_msg(strstr(of_key.hint, row->hint) != nullptr, "got %s", of_key.hint);
    }
}
END_TEST

UNIT_MAIN("full_room", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_refusal_names_its_limit, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, the_hint_fits_the_highest_value);
    tcase_add_test(tc, the_hint_fits_the_grantor);
})
