/* A recovery names the newest block, so the chain has to stand still until it is in force. And a
 * restored cluster must grant nothing before then, because its tokens are too low.
 *
 * A paused node proposes no bundles and blames no leader for those that wait. It still votes, so
 * the chain stops only once all validators are paused. */
#include "services/consensus/epochs/epochs.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/pause_file.h"
#include "services/consensus/query/query.h"

constexpr unsigned HOLD_MAX_MS = 600000;

void pause_read(struct epochs *epochs)
{
    const char *data_dir = conf_str(epochs->env->conf, SETTING_data_dir);
    bool is_paused = pause_file_exists(data_dir);

    if (is_paused != epochs->driver->is_paused)
        LOG_WARN(is_paused ? "paused" : "resumed", F_STR("by", "operator"));
    epochs->driver->is_paused = is_paused;
    epochs->is_restored = pause_file_is_of_restore(data_dir);
}

void pause_end(struct epochs *epochs)
{
    const char *data_dir = conf_str(epochs->env->conf, SETTING_data_dir);
    enum apm_err err = pause_file_set(data_dir, false);

    if (err != APM_OK)
        LOG_ERROR("pause_file_not_removed", F_ERR(err), F_STR("folder", data_dir),
                  F_STR("next", "apm2 consensus resume"));
    epochs->driver->is_paused = epochs->is_restored = false;
    epochs->driver->held_until_ms = 0;
}

/* {"hold_ms": N} also pauses the node for so long, in case the command that asks is killed. */
enum apm_err query_pause(struct epochs *epochs, struct query_args *args, struct buf *ret_body)
{
    uint64_t hold_ms = query_u64(args, "hold_ms", 0);

    pause_read(epochs);
    epochs->driver->held_until_ms =
        hold_ms == 0 ? 0 : clock_mono_ms() + (hold_ms < HOLD_MAX_MS ? hold_ms : HOLD_MAX_MS);
    return admin_body(json_pack("{s:b}", "paused", driver_is_paused(epochs->driver)), ret_body);
}
