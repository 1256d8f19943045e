/* What operators ask about block time and this host's clock, and their word on a step. */
#include "services/consensus/status/status.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

/* Of one answer. */
constexpr unsigned CAPABILITIES_LISTED_MAX = 500;
constexpr unsigned CAPABILITIES_SEEN_MAX = 20000;

static uint64_t walls_ms(const struct status *status)
{
    return steady_clock_walls(&status->driver->clock, clock_boot_ms());
}

uint64_t status_ahead_ms(const struct status *status)
{
    uint64_t block_ms = status->driver->view.committed.time_ms, now_ms = walls_ms(status);

    return block_ms > now_ms ? block_ms - now_ms : 0;
}

enum apm_err query_block_time(const struct status *status, struct query_args *args,
                              struct buf *ret_body)
{
    const struct steady_clock *clock = &status->driver->clock;

    if (query_comes_too_early(status->driver, args, ret_body))
        return APM_ERR_NOT_CURRENT;
    const struct authority *authority = replica_authority(status->replica);
    const struct authority_counts counts = authority_count(authority);
    return admin_body(
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "block_ms",
                  (json_int_t)status->driver->view.committed.time_ms, "clocks_ms",
                  (json_int_t)walls_ms(status), "ahead_ms", (json_int_t)status_ahead_ms(status),
                  "step_ms", (json_int_t)steady_clock_step_ms(clock), "step_wait_ms",
                  (json_int_t)steady_clock_wait_ms(clock), "rules_version",
                  (json_int_t)authority_parameters(authority)->rules_version, "leases",
                  (json_int_t)counts.leases, "waiters", (json_int_t)counts.waiters),
        ret_body);
}

static json_t *capability_json(const struct capability_view *capability)
{
    return json_pack("{s:s%, s:s%, s:o, s:I, s:I}", "namespace", capability->space.data,
                     capability->space.size, "id", capability->id.data, capability->id.size,
                     "subject", json_of_hex(capability->subject.b, sizeof(capability->subject)),
                     "made_ms", (json_int_t)capability->made_at_ms, "expires_ms",
                     (json_int_t)capability->expires_at_ms);
}

/* {"namespace", "cursor"}: one page of the capabilities that will expire, and were made at a block
 * time that the clocks have not reached yet. */
enum apm_err query_made_ahead(const struct status *status, struct query_args *args,
                              struct buf *ret_body)
{
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL;
    uint32_t cursor = (uint32_t)query_u64(args, "cursor", 0);
    uint64_t after_ms = walls_ms(status) + TIME_AHEAD_MAX_MS;
    struct capability_view capability;
    bool has_more = true;

    if (query_finds_it_loading(status->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    (void)query_text(args, "namespace", space);
    json_t *list = json_array();
    for (uint32_t i = 0;
         has_more && i < CAPABILITIES_SEEN_MAX && json_array_size(list) < CAPABILITIES_LISTED_MAX;
         i++) {
        has_more = authority_next_capability(replica_authority(status->replica), log_text(space),
                                             &cursor, &capability);
        if (has_more && capability.state == CAPABILITY_LIVE && capability.expires_at_ms != 0 &&
            capability.made_at_ms > after_ms)
            json_array_append_new(list, capability_json(&capability));
    }
    return admin_body(
        json_pack("{s:o, s:I}", "capabilities", list, "next", (json_int_t)(has_more ? cursor : 0)),
        ret_body);
}

enum apm_err query_accept_clock(struct status *status, struct query_args *, struct buf *ret_body)
{
    LOG_INFO("clock_accepted", F_STR("by", "operator"));
    return admin_body(json_pack("{s:s, s:I}", "node_id", status->roster->card.id, "step_ms",
                                (json_int_t)driver_accept_clock(status->driver)),
                      ret_body);
}
