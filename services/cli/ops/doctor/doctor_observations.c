/* What this node observed: does it count, and is it whole? */
#include "services/cli/ops/doctor/doctor.h"

#include "common/platform/json/json_field.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned SHARE_NOTICED_PERCENT = 80;

static void check_stamps(struct doctor *doctor, const json_t *status)
{
    uint64_t ahead_ms = json_u64(status, "stamped_ahead_ms");

    if (ahead_ms == 0)
        return;
    doctor_report(doctor, FINDING_WARN, "observed",
                  "this node's clock was ahead: what it observed then counts in %llu s at "
                  "the latest",
                  (unsigned long long)(ahead_ms / 1000 + 1));
    doctor_next(doctor, "apm2 observe list shows it as held by the clock; put it again to have it "
                        "count now");
}

static void check_forks(struct doctor *doctor, const json_t *status)
{
    const json_t *first = json_array_get(json_object_get(status, "forked"), 0);

    if (first == nullptr)
        return;
    doctor_report(doctor, FINDING_WARN, "observed",
                  "%s signed two histories of its observations in %s, so nodes may show different "
                  "values (forked feeds: %llu)",
                  json_text(first, "author"), json_text(first, "namespace"),
                  (unsigned long long)json_u64(status, "forks"));
    doctor_next(doctor, "apm2 sync status lists them; compare apm2 observe state on the nodes, and "
                        "put again what differs");
}

static void check_share(struct doctor *doctor, const json_t *status, const char *share)
{
    const unsigned long long percent = json_u64(json_object_get(status, "share_percent"), share);

    if (percent < SHARE_NOTICED_PERCENT)
        return;
    doctor_report(doctor, FINDING_WARN, "observed",
                  "a node has used %llu %% of its share for %s, whose history is never dropped",
                  percent, share);
    doctor_next(doctor, "raise the setting author_share on every node");
}

void doctor_observations(struct doctor *doctor)
{
    const struct question question = {
        .verb = "status", .timeout_ms = DOCTOR_WAIT_MS, .service = "anti-entropy"};
    struct command_error ignored = {0};
    json_t *status = nullptr;

    if (!doctor->is_running || ask_one(doctor->node, &question, &status, &ignored) != APM_OK)
        return; /* doctor_versions names services that do not answer */
    check_stamps(doctor, status);
    check_forks(doctor, status);
    check_share(doctor, status, "evidence");
    check_share(doctor, status, "governance");
    json_decref(status);
}
