#include "services/consensus/states/states.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"

/* A statement that fails costs the connection on which the ledger is written. */
constexpr unsigned WRITE_PAUSE_LEAST_MS = 2000;
constexpr unsigned WRITE_PAUSE_MOST_MS = 30u * 60u * 1000u;

constexpr unsigned STALLED_POINTS = 3;
/* A certificate takes a moment, in which many points may pass. */
constexpr unsigned STALLED_MS = 5000;

static const char *data_dir(const struct states *states)
{
    return conf_str(states->env->conf, SETTING_data_dir);
}

/* ---- files ---- */

static void remove_file(struct states *states, uint64_t height)
{
    const struct state_path path = state_path_of(data_dir(states), height);
    struct saved_state *state = state_book_at(&states->book, height);

    if (state != nullptr)
        state->has_file = false;
    const enum apm_err err = state_file_remove(path.text);
    if (err != APM_OK)
        LOG_WARN("state_not_removed", F_STR("path", path.text), F_ERR(err));
}

void states_remove_spare(struct states *states)
{
    const struct saved_state *spare;

    while ((spare = state_book_spare(&states->book)) != nullptr)
        remove_file(states, spare->manifest.height);
}

void states_discard(struct states *states, uint64_t height, const char *why)
{
    LOG_WARN("state_refused", F_STR("path", state_path_of(data_dir(states), height).text),
             F_STR("why", why),
             F_STR("meaning", "the file is removed; it held nothing that the database lacks"));
    remove_file(states, height);
}

enum apm_err states_open(struct states *states, uint64_t height, struct state_file *ret_file)
{
    const struct saved_state *state = state_book_at(&states->book, height);
    struct error_detail detail;
    struct state_file file;

    if (state == nullptr || !state->has_file)
        return APM_ERR_NOT_FOUND;
    enum apm_err err =
        state_file_open(state_path_of(data_dir(states), height).text, &file, &detail);
    if (err == APM_OK && !hash_eq(&file.manifest.id, &state->manifest.id)) {
        state_file_close(&file);
        err = explain(&detail, APM_ERR_CORRUPT, "another file has taken its place");
    }
    if (err == APM_OK)
        *ret_file = file;
    else if (err != APM_ERR_NO_DESCRIPTORS)
        states_discard(states, height, detail.text);
    return err;
}

/* ---- saving ---- */

static void note_failure(struct states *states, const struct saver_result *result)
{
    states->save_error = result->err;
    metric_add(states->env->metrics, METRIC_state_failures_total, LABEL_none, 1);
    LOG_WARN("state_not_saved", F_U64("height", result->height), F_ERR(result->err),
             F_I64("signal", result->signal), F_STR("folder", state_folder(data_dir(states)).text),
             F_STR("meaning", "the node works on and tries again at the next point; until then a "
                              "restart takes longer"));
}

/* A recovery that arrived while the block was being executed has changed the state after its root.
 * The other validators save it without that change. */
static bool has_recovered_here(const struct states *states)
{
    const struct kept_proof *recovery = recovery_last(states->epochs);

    return recovery != nullptr && recovery->height == replica_height(states->replica) &&
           recovery->epoch <= replica_recovered_epoch(states->replica);
}

/* After a start, the files above the certified one stand for the points that had passed. */
static void watch_certificates(struct states *states)
{
    const struct saved_state *certified = state_book_certified(&states->book, 0);
    const uint64_t height = certified != nullptr ? certified->manifest.height : 0;

    if (height == states->certified_height)
        return;
    states->certified_height = height;
    states->n_uncertified = 0;
    for (uint32_t i = 0; i < states->book.n && states->n_uncertified + 1 < STALLED_POINTS; i++)
        states->n_uncertified += states->book.states[i].manifest.height > height;
}

bool states_are_stalled(const struct states *states, uint64_t now_ms)
{
    return states->n_uncertified >= STALLED_POINTS &&
           now_ms >= states->uncertified_ms + STALLED_MS &&
           core_set(states->driver->core)->rules >= RULES_PRUNING;
}

void states_save(struct states *states)
{
    /* The others no longer sign the states that a node passes while it catches up. */
    const bool is_current =
        peers_tip_height(states->peers) <= replica_height(states->replica) + CHAIN_WINDOW;

    if (is_current && ++states->n_uncertified == STALLED_POINTS)
        states->uncertified_ms = clock_mono_ms();
    if (has_recovered_here(states))
        return;
    states_reap(states);
    enum apm_err err = state_saver_begin(&states->saver, states->replica, data_dir(states));

    if (err != APM_OK)
        note_failure(states,
                     &(struct saver_result){.height = replica_height(states->replica), .err = err});
}

static enum apm_err take_file(struct states *states, const struct saver_result *result)
{
    struct state_file file;
    enum apm_err err =
        state_file_open(state_path_of(data_dir(states), result->height).text, &file, nullptr);

    if (err != APM_OK)
        return err;
    state_book_add(&states->book, &file.manifest)->has_file = true;
    LOG_INFO("state_saved", F_U64("height", result->height), F_HASH("state", &file.manifest.id),
             F_U64("bytes", file.manifest.size), F_U64("ms", result->took_ms),
             F_U64("pause_ms", result->pause_ms));
    state_file_close(&file);
    states->save_error = APM_OK;
    return APM_OK;
}

void states_reap(struct states *states)
{
    struct saver_result result;

    while (state_saver_reap(&states->saver, &result)) {
        if (result.err == APM_OK)
            result.err = take_file(states, &result);
        if (result.err == APM_OK) {
            (void)certify_count(states);
            continue;
        }
        note_failure(states, &result);
        /* A child that was killed may have left either. */
        (void)state_file_remove(state_path_named(data_dir(states), STATE_SAVER_DRAFT).text);
        (void)state_file_remove(state_path_of(data_dir(states), result.height).text);
    }
}

/* ---- the database ---- */

static void on_written(void *context, enum apm_err err, uint64_t n_changed)
{
    struct states *states = context;
    struct saved_state *state = state_book_at(&states->book, states->written_height);

    states->is_writing = false;
    if (states->written_height == 0)
        base_copy_written(states, err, n_changed);
    else if (err != APM_OK && state != nullptr)
        state->is_recorded = false;
    if (err == APM_OK) {
        states->write_pause_ms = 0;
        return;
    }
    LOG_WARN("state_not_stored", F_ERR(err), F_STR("detail", store_detail(states->store)));
    uint64_t pause_ms = 2 * states->write_pause_ms + WRITE_PAUSE_LEAST_MS;
    states->write_pause_ms = pause_ms < WRITE_PAUSE_MOST_MS ? pause_ms : WRITE_PAUSE_MOST_MS;
    states->write_resume_ms = clock_mono_ms() + states->write_pause_ms;
}

void states_write(struct states *states, uint64_t height, struct db_query query)
{
    states->is_writing = true;
    states->written_height = height;
    store_run(states->store, query, on_written, states);
}

/* False: the database has every certificate. */
static bool record_next(struct states *states)
{
    UNCLEARED uint8_t certificate[STATE_CERTIFICATE_BYTES_MAX];
    uint64_t lowest = 0;

    for (uint32_t i = 0; i < states->book.n; i++) {
        struct saved_state *state = &states->book.states[i];
        if (!state->has_file || !saved_state_is_certified(state))
            continue;
        lowest = lowest == 0 ? state->manifest.height : lowest;
        if (state->is_recorded)
            continue;
        size_t size = state_certificate_encode(&state->certificate, certificate);
        state->is_recorded = true;
        states_write(states, state->manifest.height,
                     ledger_state_put(store_fence(states->store), &state->manifest,
                                      span_of(certificate, size), lowest));
        return true;
    }
    return false;
}

void states_turn(struct states *states, uint64_t now_ms)
{
    certify_turn(states, now_ms);
    watch_certificates(states);
    /* A certificate is of no use without the proof of its epoch. */
    if (states->is_writing || now_ms < states->write_resume_ms || !store_can_run(states->store) ||
        !epochs_are_stored(states->epochs))
        return;
    if (!record_next(states))
        base_copy_turn(states);
}

uint64_t states_deadline(const struct states *states)
{
    return certify_deadline(states);
}

void states_stop(struct states *states)
{
    state_saver_stop(&states->saver);
    state_file_close(&states->copy.file);
    state_book_release(&states->book);
}
