#include "services/cli/front/recovery_report.h"

#include "common/pure/base/hash.h"
#include "common/pure/cert/recovery_expiry.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print_members(const struct recovery_plan *plan)
{
    for (uint32_t i = 0; i < plan->proof.next.n; i++) {
        const struct card *card = &plan->cards[i];
        char key[2 * sizeof(struct key) + 1];
        hex_encode(plan->proof.next.list[i].key.b, sizeof(struct key), key);
        print_field(i == 0 ? "validators" : "", "%s%s%s, key %.16s", card->id,
                    card->address[0] != 0 ? " at " : "", card->address, key);
    }
}

static void print_losses(const struct recovery_summary *summary)
{
    char when[LEASE_TIME_BYTES];

    if (summary->left_out[0] != 0)
        print_wrapped("left out", summary->left_out);
    print_field("keeps", "leases: %llu, capabilities: %llu, namespaces: %llu",
                (unsigned long long)summary->leases, (unsigned long long)summary->capabilities,
                (unsigned long long)summary->namespaces);
    lease_time_text(summary->block_ms, when);
    print_field("loses", "everything committed after %s",
                summary->block_ms != 0 ? when : "genesis");
    print_wrapped("", "Later grants and renewals are forgotten, although their holders may still "
                      "run. Later releases, revocations and key rotations are undone.");
}

void recovery_describe(const struct recovery_plan *plan)
{
    const struct recovery *recovery = &plan->proof.recovery;
    const struct span text = recovery_text(recovery);
    uint64_t expires_at_ms = recovery_expires_at_ms(recovery);
    char reason[RECOVERY_REASON_MAX + 1], when[LEASE_TIME_BYTES];

    print_field("chain id", "%s", hash_to_text(&plan->chain).text);
    print_wrapped("change", "T0 recovers the cluster: only these validators go on");
    print_field("goes on from", "height %llu, block %s", (unsigned long long)recovery->height,
                hash_to_text(&recovery->block).text);
    print_members(plan);
    if (expires_at_ms != 0)
        print_losses(&plan->summary);
    (void)snprintf(reason, sizeof(reason), "%.*s", (int)text.size, (const char *)text.data);
    print_wrapped("reason", reason);
    lease_time_text(expires_at_ms, when);
    print_field("expires", "%s",
                expires_at_ms != 0 ? when : "no time is given, so nodes refuse it");
}

void recovery_report(const struct invocation *invocation, const struct recovery_plan *plan,
                     const char *file)
{
    const uint32_t n = (uint32_t)__builtin_popcountll(plan->proof.recovery.signers);

    if (say_is_json(invocation)) {
        json_t *json = recovery_plan_json(plan);
        (void)json_object_set_new(json, "is_approved", json_boolean(n >= plan->t0.threshold));
        output_json(json);
        json_decref(json);
        return;
    }
    recovery_describe(plan);
    print_field("approvals", "%u of %u T0 keys", n, plan->t0.threshold);
    if (n < plan->t0.threshold)
        (void)fputs(
            advice("next, where a T0 key is:\n    apm2 governance sign %s --key PEM\n", file).text,
            stdout);
    (void)fputs(
        advice("%s on the host of one of these validators:\n    apm2 governance submit %s\n",
               n < plan->t0.threshold ? "then," : "next,", file)
            .text,
        stdout);
}

void recovery_report_done(const struct invocation *invocation, const struct recovery_plan *plan)
{
    const struct recovery *recovery = &plan->proof.recovery;

    if (say_is_json(invocation)) {
        (void)printf("{\"recovered_height\": %llu, \"recovered_epoch\": %llu}\n",
                     (unsigned long long)recovery->height, (unsigned long long)recovery->epoch);
        return;
    }
    (void)printf("recovered by T0 at height %llu\n"
                 "new tokens are higher than all earlier ones\n",
                 (unsigned long long)recovery->height);
    if (plan->summary.left_out[0] != 0)
        (void)fputs(advice("next, on each client that knows none of these validators:\n"
                           "    apm2 --cluster GENESIS consensus find %s\n",
                           plan->cards[0].address)
                        .text,
                    stdout);
    if (plan->proof.next.n < 4)
        (void)printf("next, for each new validator:\n"
                     "    apm2 consensus add-validator --id ID --address HOST --key-file PEM\n");
}
