#include "services/gateway/etcd/mirror/etcd_survey.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/limits.h"
#include "common/pure/governance/limit.h"
#include "services/libapm2/apm2_command.h"

constexpr unsigned ROOM_TIMEOUT_MS = 3000;
constexpr unsigned PART_KEYS_FIRST = 256;
constexpr unsigned PART_KEYS_MAX = 8192;
#define PART_BYTES_MAX (UINT64_C(8) * MIB)
constexpr unsigned SHRINK_BY = 8;
constexpr unsigned PAUSE_FACTOR = 49;

static bool needs_lists(const struct etcd_survey *survey)
{
    return !survey->mirror->is_ready && !etcd_mirror_is_loading(survey->mirror);
}

static struct caller *caller_of(const struct etcd_survey *survey)
{
    return survey->mirror->follower.caller;
}

struct etcd_amount etcd_survey_used(const struct etcd_survey *survey)
{
    const struct etcd_mirror *mirror = survey->mirror;
    const uint64_t n_keys =
        mirror->is_ready ? mirror->follower.store.index.n_live : mirror->load.n_keys;
    const uint64_t n_bytes = etcd_mirror_usage(mirror).n_expected_bytes;

    if (needs_lists(survey))
        return survey->counted;
    return (struct etcd_amount){n_keys,
                                n_bytes - min_u64(n_bytes, n_keys * sizeof(struct etcd_version))};
}

bool etcd_survey_finds_full(const struct etcd_survey *survey)
{
    return survey->knows_left && !survey->is_disarmed &&
           etcd_store_is_full(etcd_survey_used(survey), survey->left);
}

/* ---- waits ---- */

static void end_wait(void *state)
{
    struct etcd_wait *wait = state;

    etcd_wait_cancel(wait);
    wait->done(wait->state, nullptr);
}

static void end_waits_if_idle(struct etcd_survey *survey)
{
    if (survey->room.call != nullptr || survey->list.call != nullptr)
        return;
    for (struct list_link *link = survey->waits.first; link != nullptr; link = link->next) {
        struct etcd_wait *wait = OWNER_OF(link, struct etcd_wait, link);
        timer_start(&wait->deadline, caller_of(survey), 0, end_wait, wait);
    }
}

/* ---- the room ---- */

static void ask_for_room(struct etcd_survey *survey, bool is_confirming);
static void count(struct etcd_survey *survey);

/* False: the answer is malformed. */
static bool read_left(const char *text, struct etcd_amount *ret_left)
{
    json_t *body = json_loads(text, 0, nullptr);
    const json_t *keys = json_object_get(body, limit_info(LIMIT_objects_max)->name);
    const json_t *cells = json_object_get(body, limit_info(LIMIT_object_cells_max)->name);
    const bool tells = keys != nullptr && cells != nullptr;

    if (tells)
        *ret_left = (struct etcd_amount){json_u64(keys, "left"),
                                         json_u64(cells, "left") * OBJECT_CELL_BYTES};
    json_decref(body);
    return tells;
}

/* Validators seldom agree on the room while writes go on. So one is asked first, and only a figure
 * that could raise the alarm has to be confirmed. */
static void on_room(void *state, struct apm2_call *call)
{
    struct etcd_survey *survey = state;
    struct etcd_amount left;

    if (apm2_call_result(call, nullptr) && read_left(apm2_call_json(call), &left)) {
        if (!survey->is_confirming && etcd_room_is_low(left)) {
            ask_for_room(survey, true);
            count(survey);
        } else {
            survey->is_disarmed &= survey->knows_left && left.n_keys == survey->left.n_keys &&
                                   left.n_bytes == survey->left.n_bytes;
            survey->left = left;
            survey->knows_left = true;
        }
    }
    end_waits_if_idle(survey);
}

static void ask_for_room(struct etcd_survey *survey, bool is_confirming)
{
    struct apm2_session *session = caller_session(caller_of(survey));
    struct key key;
    struct apm2_call *call;

    apm2_session_actor(session, key.b);
    json_t *args =
        json_pack("{s:s, s:o, s:b, s:b}", "namespace", caller_namespace(caller_of(survey)), "key",
                  json_of_hex(key.b, sizeof(key)), "left", true,
                  is_confirming ? "confirmed" : "trust_node", true);
    char *text = json_dumps(args, JSON_COMPACT);
    survey->is_confirming = is_confirming;
    const struct apm2_question question = {"room", text, ROOM_TIMEOUT_MS};
    if ((is_confirming ? apm2_call_confirm : apm2_call_ask)(session, &question, &call, nullptr))
        pending_start(&survey->room, call, on_room, survey);
    free(text);
    json_decref(args);
}

/* ---- the size without a mirror ---- */

static void list_part(struct etcd_survey *survey);

/* Keys that have not been listed count with the average size of those that have. */
static void estimate(struct etcd_survey *survey, struct etcd_amount listed, uint64_t n_keys)
{
    const double share = listed.n_keys > 0 ? (double)n_keys / (double)listed.n_keys : 0;

    survey->counted = (struct etcd_amount){n_keys, (uint64_t)(share * (double)listed.n_bytes)};
}

/* False: there is none. */
static bool list_next_prefix(struct etcd_survey *survey)
{
    if (survey->n_prefixes_done + 1 == caller_key_space(caller_of(survey))->n_prefixes)
        return false;
    survey->n_prefixes_done++;
    survey->from[0] = 0;
    list_part(survey);
    return true;
}

static void take_part(struct etcd_survey *survey, const struct apm2_objects *part)
{
    const uint64_t n_unlisted = part->count - part->n;
    uint64_t n_bytes = 0;

    for (size_t i = 0; i < part->n; i++)
        n_bytes += strlen(part->list[i]->name) + part->list[i]->value_size;
    survey->listed.n_bytes += n_bytes;
    survey->listed.n_keys += part->n;
    if (n_unlisted == 0 && list_next_prefix(survey))
        return;
    if (n_unlisted == 0 || survey->counted.n_keys == 0)
        estimate(survey, survey->listed, survey->listed.n_keys + n_unlisted);
    if (n_unlisted == 0 || !needs_lists(survey))
        return;
    if (n_bytes < PART_BYTES_MAX / SHRINK_BY && survey->limit < PART_KEYS_MAX)
        survey->limit *= 2;
    /* No name lies between the last one and this. */
    (void)snprintf(survey->from, sizeof(survey->from), "%s!", part->list[part->n - 1]->name);
    list_part(survey);
}

static void on_listed(void *state, struct apm2_call *call)
{
    struct etcd_survey *survey = state;
    const uint64_t now_ms = clock_mono_ms();
    struct apm2_error_detail why;
    const bool is_good = apm2_call_result(call, &why);

    if (survey->limit > 0)
        survey->due_ms = now_ms + PAUSE_FACTOR * (now_ms - survey->began_ms);
    if (is_good && survey->limit == 0) {
        survey->n_keys_done += apm2_call_objects(call)->count;
        if (!list_next_prefix(survey))
            estimate(survey, survey->listed, survey->n_keys_done);
    } else if (is_good) {
        take_part(survey, apm2_call_objects(call));
    } else if (apm_err_named(why.error) == APM_ERR_TOO_LARGE && survey->limit > 1) {
        survey->limit = survey->limit / SHRINK_BY + 1;
        list_part(survey);
    }
    end_waits_if_idle(survey);
}

static void list_part(struct etcd_survey *survey)
{
    struct etcd_name room[2];
    const struct etcd_range all = etcd_range_below(
        caller_key_space(caller_of(survey))->prefixes[survey->n_prefixes_done], room);
    const struct apm2_selection part = {.size = sizeof(part),
                                        .from = survey->from[0] != 0 ? survey->from : all.from,
                                        .to =
                                            strcmp(all.to, ETCD_NAMES_END) != 0 ? all.to : nullptr,
                                        .limit = survey->limit,
                                        .only_counts = survey->limit == 0,
                                        .bytes_max = PART_BYTES_MAX};
    struct apm2_call *call;

    if (apm2_call_list(caller_session(caller_of(survey)), &part, &call, nullptr))
        pending_start(&survey->list, call, on_listed, survey);
}

static void count(struct etcd_survey *survey)
{
    if (!needs_lists(survey))
        survey->counted = survey->listed = (struct etcd_amount){0, 0};
    if (!needs_lists(survey) || survey->list.call != nullptr)
        return;
    survey->from[0] = 0;
    survey->limit = survey->n_keys_done = survey->n_prefixes_done = 0;
    if (survey->listed.n_keys == 0 || clock_mono_ms() >= survey->due_ms) {
        survey->began_ms = clock_mono_ms();
        survey->listed = (struct etcd_amount){0, 0};
        survey->limit = PART_KEYS_FIRST;
    }
    list_part(survey);
}

/* ---- both ---- */

void etcd_survey_await(struct etcd_survey *survey, struct etcd_wait *wait, bool wants_size,
                       uint64_t timeout_ms)
{
    struct caller *caller = caller_of(survey);

    list_append(&survey->waits, &wait->link);
    timer_start(&wait->deadline, caller, timeout_ms, end_wait, wait);
    if (caller_session(caller) != nullptr) {
        if (wants_size)
            count(survey);
        if (survey->room.call == nullptr)
            ask_for_room(survey, false);
    }
    end_waits_if_idle(survey);
}

void etcd_survey_close(struct etcd_survey *survey)
{
    pending_cancel(&survey->room);
    pending_cancel(&survey->list);
}
