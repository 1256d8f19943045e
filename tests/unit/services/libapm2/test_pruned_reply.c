/* A refusal by a pruned node means "expired" only for a bundle that is younger than what is pruned.
 */
#include "services/libapm2/transport/client.h"

#include "common/platform/os/clock.h"
#include "common/pure/event/refusal.h"
#include "tests/support/unit.h"

constexpr unsigned HOUR_MS = 3600000;

static const struct row {
    uint64_t pruned_ago_ms, signed_ago_ms;
    bool is_known, is_expired;
} rows[] = {
    {HOUR_MS, 0, true, true},
    {HOUR_MS, 0, false, false},
    {2000, 1000, true, false},
    {0, 0, true, false},
};

START_TEST(only_a_younger_bundle_has_expired)
{
    const struct row *row = &rows[_i];
    const struct refusal_text pruned = refusal_of_pruned(UINT64_MAX, row->pruned_ago_ms);
    struct apm2_reply reply = {.kind = APM2_REFUSED, .error = "NOT_CURRENT", .detail = pruned.text};

    reply_resolve_pruned(&reply, row->is_known ? clock_boot_ms() - row->signed_ago_ms : 0);
    ck_assert(refusal_decode(reply.error, reply.detail).is_transient == !row->is_expired);
    ck_assert((refusal_decode(reply.error, reply.detail).outcome == OUTCOME_EXPIRED) ==
              row->is_expired);
}
END_TEST

START_TEST(other_refusals_stay)
{
    struct apm2_reply reply = {
        .kind = APM2_REFUSED, .error = "NOT_CURRENT", .detail = "PRUNED: 99999999 ms ago"};

    reply_resolve_pruned(&reply, clock_boot_ms());
    ck_assert(refusal_decode(reply.error, reply.detail).is_transient);
}
END_TEST

START_TEST(refusals_are_decoded_into_values)
{
    const struct refusal_text newer =
        refusal_of_event(OUTCOME_UNKNOWN_TYPE, 1, "", REFUSAL_NEWER_RULES_TEXT);
    const struct refusal refusal = refusal_decode("REJECTED", newer.text);

    ck_assert_str_eq(newer.text,
                     "UNKNOWN_TYPE: unknown event type (event 2 type needs newer rules)");
    ck_assert(refusal.outcome == OUTCOME_UNKNOWN_TYPE && refusal.event == 1);
    ck_assert(refusal.needs_newer_rules && !refusal.is_transient);
    ck_assert_ptr_eq(refusal.reason, newer.text + strlen("UNKNOWN_TYPE: "));
    ck_assert_int_eq(refusal_decode("BUSY", REFUSAL_CONNECTIONS_TEXT).kind, REFUSAL_CONNECTIONS);
    ck_assert_int_eq(refusal_decode("REJECTED", "REVISION_MISMATCH: a lie").kind, REFUSAL_OTHER);
    ck_assert_int_eq(refusal_decode("", "").err, APM_ERR_FAILED);
}
END_TEST

UNIT_MAIN("pruned_reply", nullptr, nullptr, {
    tcase_add_test(tc, refusals_are_decoded_into_values);
    tcase_add_loop_test(tc, only_a_younger_bundle_has_expired, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, other_refusals_stay);
})
