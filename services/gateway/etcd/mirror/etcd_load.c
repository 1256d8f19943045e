#include "services/gateway/etcd/mirror/etcd_load.h"

#include <stdio.h>

#include "common/pure/base/limits.h"
#include "services/gateway/etcd/message/etcd_error.h"
#include "services/libapm2/apm2_command.h"

/* The number of keys in a part follows their size. */
#define PART_KEYS_FIRST 512u
#define PART_KEYS_MAX 8192u
#define PART_BYTES_USUAL (2u * MIB)
#define PART_BYTES_MAX (16u * MIB)
#define SHRINK_BY 8u
#define RETRY_MS 200u
/* A larger step between two parts may be a recovery, which can cut what was listed before. */
#define REVISIONS_BETWEEN_PARTS_MAX 1000000u

void etcd_load_stop(struct etcd_load *load)
{
    pending_cancel(&load->list);
    timer_cancel(&load->pause);
    load->follower = NULL;
}

void etcd_load_start(struct etcd_load *load, struct etcd_follower *follower)
{
    *load = (struct etcd_load){.follower = follower, .limit = PART_KEYS_FIRST};
    follower->store.index.random = apm2_nonce();
    follower->wake(follower->state);
}

static void resume(void *state)
{
    struct etcd_load *load = state;

    load->is_paused = false;
    load->follower->wake(load->follower->state);
}

/* A smaller part also helps if writes have outrun the validators' memory of replaced rows. */
static void on_failure(struct etcd_load *load, const struct apm2_error_detail *why)
{
    if (apm_err_named(why->error) != APM_ERR_TOO_LARGE && !etcd_error_is_passing(why->error))
        load->failure = *why;
    load->limit = load->limit / SHRINK_BY + 1;
    load->is_paused = true;
    timer_start(&load->pause, load->follower->caller, RETRY_MS, resume, load);
}

static void take_part(struct etcd_load *load, const struct apm2_objects *part)
{
    struct etcd_follower *follower = load->follower;
    const size_t n_bytes_before = follower->store.n_bytes;

    load->last_revision = part->revision;
    load->n_keys = follower->store.index.n_live + part->count;
    for (size_t i = 0; i < part->n; i++)
        etcd_store_load(&follower->store, part->list[i]);
    if (follower->store.n_bytes - n_bytes_before < (size_t)PART_BYTES_USUAL &&
        load->limit < PART_KEYS_MAX)
        load->limit *= 2;
    if (part->n < part->count) /* no name lies between the last one and this */
        (void)snprintf(load->from, sizeof(load->from), "%s!", part->list[part->n - 1]->name);
    else if (etcd_follower_start(follower, load->first_revision, &load->failure))
        apm2_watch_keep_apart(follower->watch);
}

static void on_listed(void *state, struct apm2_call *call)
{
    struct etcd_load *load = state;
    struct apm2_error_detail why;

    load->follower->wake(load->follower->state);
    if (!apm2_call_result(call, &why)) {
        on_failure(load, &why);
        return;
    }
    const struct apm2_objects *part = apm2_call_objects(call);
    if (load->from[0] == 0)
        load->first_revision = load->last_revision = part->revision;
    if (part->revision < load->last_revision ||
        part->revision > load->last_revision + REVISIONS_BETWEEN_PARTS_MAX)
        load->failure = (struct apm2_error_detail){"HISTORY_CUT", "the revisions have jumped"};
    else
        take_part(load, part);
}

static bool list_part(struct etcd_load *load, struct apm2_error_detail *ret_why)
{
    struct caller *caller = load->follower->caller;
    struct etcd_name room[2];
    const struct etcd_range all = etcd_range_below(caller_prefix(caller), room);
    const struct apm2_selection part = {.size = sizeof(part),
                                        .from = load->from[0] != 0 ? load->from : all.from,
                                        .to = strcmp(all.to, ETCD_NAMES_END) != 0 ? all.to : NULL,
                                        .limit = load->limit,
                                        .bytes_max = (uint64_t)PART_BYTES_MAX};
    struct apm2_call *call;

    if (!apm2_call_list(caller_session(caller), &part, &call, ret_why))
        return false;
    pending_start(&load->list, call, on_listed, load);
    return true;
}

enum etcd_pump etcd_load_step(struct etcd_load *load, struct apm2_error_detail *ret_why)
{
    struct etcd_follower *follower = load->follower;

    *ret_why = load->failure;
    if (load->failure.error[0] != 0)
        return ETCD_PUMP_FAILED;
    if (load->list.call != NULL || load->is_paused)
        return ETCD_PUMP_DRAINED;
    if (follower->watch == NULL)
        return list_part(load, ret_why) ? ETCD_PUMP_DRAINED : ETCD_PUMP_FAILED;
    const enum etcd_pump result = etcd_follower_pump_to(follower, load->last_revision, ret_why);
    etcd_store_trim_to(&follower->store, load->last_revision);
    if (result == ETCD_PUMP_ARRIVED)
        etcd_load_stop(load);
    return result;
}
