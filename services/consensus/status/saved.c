/* What operators see of the saved states. */
#include "services/consensus/status/status.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/consensus/query/query.h"

static uint64_t height_of(const struct saved_state *state)
{
    return state != nullptr ? state->manifest.height : 0;
}

static json_t *names_json(const struct status *status, uint64_t set)
{
    json_t *names = json_array();

    for (; set != 0; set &= set - 1)
        json_array_append_new(
            names, json_string(roster_name_of(status->roster, (uint32_t)__builtin_ctzll(set))));
    return names;
}

/* The validators whose reports have this height, with the same state or with another. */
static uint64_t find_reporters(const struct state_book *book, const struct state_manifest *manifest,
                               bool is_same)
{
    uint64_t set = 0;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        const struct wire_state_vote *vote = state_report_at(&book->reports[i], manifest->height);
        if (vote != nullptr && hash_eq(&vote->state, &manifest->id) == is_same)
            set |= UINT64_C(1) << i;
    }
    return set;
}

static json_t *state_json(const struct status *status, const struct saved_state *state)
{
    const struct state_manifest *manifest = &state->manifest;
    const struct state_book *book = &status->states->book;

    return json_pack(
        "{s:I,s:o,s:I,s:I,s:b,s:b,s:b,s:I,s:o,s:o}", "height", (json_int_t)manifest->height,
        "state", json_of_hex(manifest->id.b, sizeof(manifest->id.b)), "time_ms",
        (json_int_t)manifest->time_ms, "bytes", (json_int_t)manifest->size, "file", state->has_file,
        "base", manifest->height == status->states->book.base_height, "certified",
        saved_state_is_certified(state), "certified_epoch", (json_int_t)state->certificate.epoch,
        "agreeing", names_json(status, find_reporters(book, manifest, true)), "differing",
        names_json(status, find_reporters(book, manifest, false)));
}

/* They save at other heights, so their signatures may never meet this node's. */
static uint64_t find_other_intervals(const struct status *status)
{
    uint64_t own = conf_u64(status->env->conf, SETTING_state_interval), set = 0;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        uint64_t interval = status->states->book.reports[i].interval;
        if (interval != 0 && interval != own)
            set |= UINT64_C(1) << i;
    }
    return set;
}

void saved_add_notice(const struct status *status, json_t *notices)
{
    const struct states *states = status->states;
    const uint64_t others = find_other_intervals(status);
    char names[200] = "", text[400];

    if (!states_are_stalled(states, clock_mono_ms()))
        return;
    const char *cause = "too few validators sign them";
    if (states->save_error != APM_OK) {
        cause = apm_err_text(states->save_error);
    } else if (height_of(state_book_newest(&states->book)) <= states->certified_height) {
        cause = "saving does not finish";
    } else if (others != 0) {
        cause = "state_interval is another on ";
        roster_names_of(status->roster, others, names, sizeof(names));
    }
    (void)snprintf(text, sizeof(text), "none of the last %u states was saved and certified: %s%s",
                   states->n_uncertified, cause, names);
    notice_add(notices, "states", text, "apm2 ledger states");
}

void saved_add_json(const struct status *status, json_t *body)
{
    const struct states *states = status->states;
    uint64_t height, differing = state_book_differing(&states->book, &height);
    const char *error = states->save_error != APM_OK ? apm_err_text(states->save_error) : "";

    json_object_set_new(
        body, "saved_states",
        json_pack("{s:I,s:I,s:I,s:I,s:s,s:o,s:o}", "saved_height",
                  (json_int_t)height_of(state_book_newest(&states->book)), "certified_height",
                  (json_int_t)height_of(state_book_certified(&states->book, 0)), "base_height",
                  (json_int_t)states->book.base_height, "started_from",
                  (json_int_t)status->started_from, "save_error", error, "differing",
                  names_json(status, differing), "other_interval",
                  names_json(status, find_other_intervals(status))));
}

enum apm_err query_states(const struct status *status, struct query_args *, struct buf *ret_body)
{
    const struct state_book *book = &status->states->book;

    if (query_finds_it_loading(status->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    json_t *list = json_array();
    for (uint32_t i = book->n; i-- > 0;) {
        const struct saved_state *state = &book->states[i];
        if (state->has_file || state->manifest.height == status->states->book.base_height ||
            find_reporters(book, &state->manifest, false) != 0)
            json_array_append_new(list, state_json(status, state));
    }
    json_t *body =
        json_pack("{s:s,s:o,s:I}", "node_id", status->env->node, "states", list, "state_interval",
                  (json_int_t)conf_u64(status->env->conf, SETTING_state_interval));
    saved_add_json(status, body);
    return admin_body(body, ret_body);
}

void saved_set_gauges(const struct status *status)
{
    const struct state_book *book = &status->states->book;
    struct metrics *metrics = status->env->metrics;
    uint64_t height;

    metric_set(metrics, METRIC_state_saved_height, (double)height_of(state_book_newest(book)));
    metric_set(metrics, METRIC_state_certified_height,
               (double)height_of(state_book_certified(book, 0)));
    metric_set(metrics, METRIC_states_stalled, states_are_stalled(status->states, clock_mono_ms()));
    metric_set(metrics, METRIC_pruning_stopped, pruner_stoppage(status->pruner).err != APM_OK);
    metric_set(metrics, METRIC_states_differing,
               __builtin_popcountll(state_book_differing(book, &height)));
}
