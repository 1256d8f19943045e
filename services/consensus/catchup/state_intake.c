#include "services/consensus/catchup/state_intake.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/fetch/state_fetch.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/catchup/state_install.h"
#include "services/consensus/catchup/told_debts.h"

#define DRAFT_NAME "fetched.draft"
constexpr unsigned POLL_MS = 20;
/* Pieces of the draft that are checked in one turn. */
constexpr unsigned SCAN_PIECES = 16;
/* After a failed attempt; it doubles. */
constexpr unsigned PAUSE_MIN_MS = 2000;
constexpr unsigned PAUSE_MAX_MS = 60000;

struct state_attempt {
    struct state_fetch fetch;
    struct proof_list {
        uint32_t n;
        struct span *items; /* owned, with their bytes */
    } proofs[VALIDATORS_MAX];
    struct state_draft draft;
    uint32_t n_unscanned; /* of the draft's pieces, the last ones */
    uint32_t n_fetched;
    uint64_t chosen_ms;
    struct told_debts debts;
    bool are_proofs_kept;
    struct state_install *install; /* nullptr: it has not begun */
    bool is_installed;
};

static const char *data_dir_of(const struct state_intake *intake)
{
    return conf_str(intake->env->conf, SETTING_data_dir);
}

static const struct state_manifest *manifest_of(const struct state_attempt *attempt)
{
    return &attempt->fetch.survey.choice.manifest;
}

/* Only peers whose programs know the messages are asked. */
static struct survey_view view_of(const struct state_intake *intake, uint64_t now_ms)
{
    struct survey_view view = {.now_ms = now_ms,
                               .committed = intake->driver->view.committed.height,
                               .block = intake->driver->view.committed.block,
                               .from_height = intake->from_height};

    for (uint32_t i = 0; i < intake->roster->members->n; i++)
        if (i != intake->roster->self && peers_is_heard(intake->peers, i, now_ms) &&
            intake->peers->watch.peers[i].rules >= RULES_PRUNING)
            view.able |= UINT64_C(1) << i;
    return view;
}

/* ---- attempts ---- */

static void keep_proof(void *context, uint32_t peer, struct span proof)
{
    struct proof_list *list = &((struct state_attempt *)context)->proofs[peer];
    uint8_t *bytes = mem_new(1, proof.size);

    memcpy(bytes, proof.data, proof.size);
    list->items = mem_resize(list->items, (list->n + 1) * sizeof(*list->items));
    list->items[list->n++] = span_of(bytes, proof.size);
}

static void begin_attempt(struct state_intake *intake, uint64_t now_ms)
{
    struct state_attempt *attempt = mem_new(1, sizeof(*attempt));
    const struct epochs *epochs = intake->epochs;
    const struct survey_config survey = {
        .set = core_set(intake->driver->core),
        .proven_epoch = epochs->n_proofs > 0 ? epochs->proofs[epochs->n_proofs - 1].epoch : 1,
        .rules_known = rules_known,
        .on_proof = keep_proof,
        .context = attempt,
    };
    const struct sources_config sources = {planner_piece_limits, intake->strikes,
                                           intake->roster->self, intake->roster->members->n};

    state_fetch_init(&attempt->fetch, &survey, &sources, now_ms);
    attempt->draft.fd = -1;
    intake->attempt = attempt;
}

void state_intake_stop(struct state_intake *intake)
{
    struct state_attempt *attempt = intake->attempt;

    if (attempt == nullptr)
        return;
    state_install_stop(&attempt->install);
    state_draft_close(&attempt->draft);
    told_debts_release(&attempt->debts);
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++) {
        for (uint32_t i = 0; i < attempt->proofs[peer].n; i++)
            free((void *)(uintptr_t)attempt->proofs[peer].items[i].data);
        free(attempt->proofs[peer].items);
    }
    free(attempt);
    intake->attempt = nullptr;
}

/* `intake->trouble` has the cause. */
static void fail_attempt(struct state_intake *intake, enum apm_err err)
{
    intake->pause_ms = intake->pause_ms == 0 ? PAUSE_MIN_MS : 2 * intake->pause_ms;
    if (intake->pause_ms > PAUSE_MAX_MS)
        intake->pause_ms = PAUSE_MAX_MS;
    intake->resume_ms = clock_mono_ms() + intake->pause_ms;
    LOG_ERROR("state_not_taken", F_ERR(err), F_STR("detail", intake->trouble.text),
              F_U64("retry_ms", intake->pause_ms));
    state_intake_stop(intake);
}

static void fail_to_write(struct state_intake *intake, enum apm_err err)
{
    fail_attempt(intake, explain(&intake->trouble, err, "%s: %s",
                                 state_folder(data_dir_of(intake)).text, file_write_err_text(err)));
}

static bool is_needed(enum state_need need)
{
    return need == NEED_SHORTCUT || need == NEED_STATE;
}

void state_intake_want(struct state_intake *intake, enum state_need need, uint64_t from_height)
{
    if (state_intake_is_installing(intake))
        return;
    if (need != intake->need)
        intake->need_ms = clock_mono_ms();
    if (need != intake->need && need == NEED_CONSENT)
        LOG_ERROR("state_needs_consent", F_U64("missing_block", from_height),
                  F_STR("meaning", "the peers have pruned what this node lacks, and a state would "
                                   "replace blocks that its settings keep"),
                  F_STR("next", "apm2 help sync from-state"));
    intake->need = need;
    intake->from_height = from_height;
    if (!is_needed(need))
        state_intake_stop(intake);
}

void state_intake_end(struct state_intake *intake)
{
    state_intake_want(intake, NEED_NO_STATE, 0);
    intake->trouble.text[0] = 0;
    intake->pause_ms = 0;
    if (!intake->is_draft_gone)
        (void)state_file_remove(state_path_named(data_dir_of(intake), DRAFT_NAME).text);
    intake->is_draft_gone = true;
}

void state_intake_enter_epoch(struct state_intake *intake)
{
    if (!state_intake_is_installing(intake))
        state_intake_stop(intake);
}

/* ---- what peers send ---- */

static void accuse(struct state_intake *intake, uint32_t peer, enum strike_reason reason,
                   const char *what)
{
    if (reason != STRIKE_WITHHELD)
        metric_add(intake->env->metrics, METRIC_peer_refused_total,
                   reason == STRIKE_BAD_CERTIFICATE ? LABEL_bad_certificate : LABEL_malformed, 1);
    LOG_WARN("peer_struck", F_STR("peer", roster_name_of(intake->roster, peer)),
             F_STR("reason", strike_text(reason)), F_STR("what", what),
             F_U64("strikes", intake->strikes->peers[peer].total));
}

static bool listens_to(const struct state_intake *intake, uint32_t from)
{
    return intake->attempt != nullptr && intake->attempt->install == nullptr &&
           from < intake->roster->members->n;
}

void state_intake_on_offer(struct state_intake *intake, uint32_t from,
                           const struct wire_state_offer *offer)
{
    if (!listens_to(intake, from))
        return;
    const struct survey_view view = view_of(intake, clock_mono_ms());
    enum strike_reason reason = state_fetch_take_offer(&intake->attempt->fetch, &view, from, offer);
    if (reason != STRIKE_NONE)
        accuse(intake, from, reason, "offer of a state");
}

static void store_piece(struct state_intake *intake, const struct wire_piece *piece)
{
    struct state_attempt *attempt = intake->attempt;
    enum apm_err err = state_draft_put(&attempt->draft, (uint32_t)piece->number, piece->bytes);

    if (err != APM_OK) {
        fail_to_write(intake, err);
        return;
    }
    intake->trouble.text[0] = 0;
    attempt->n_fetched++;
    state_fetch_has_piece(&attempt->fetch, (uint32_t)piece->number);
}

void state_intake_on_piece(struct state_intake *intake, uint32_t from,
                           const struct wire_piece *piece)
{
    if (!listens_to(intake, from))
        return;
    switch (state_fetch_take_piece(&intake->attempt->fetch, from, piece, clock_mono_ms())) {
    case PIECE_NEEDLESS:
        break;
    case PIECE_WRONG:
        accuse(intake, from, STRIKE_BAD_PIECE, "piece of a state");
        break;
    case PIECE_RIGHT:
        store_piece(intake, piece);
        break;
    case PIECE_DEBTS:
        if (!told_debts_add(&intake->attempt->debts, from, piece->bytes))
            peers_refuse(intake->peers, from, LABEL_malformed, "debts of a state");
        break;
    }
}

/* ---- fetching ---- */

static void open_draft(struct state_intake *intake, uint64_t now_ms)
{
    struct state_attempt *attempt = intake->attempt;
    const struct state_manifest *manifest = manifest_of(attempt);

    LOG_INFO("state_chosen", F_U64("height", manifest->height), F_HASH("state", &manifest->id),
             F_U64("epoch", attempt->fetch.survey.choice.epoch), F_U64("bytes", manifest->size));
    attempt->n_unscanned = manifest->n_pieces;
    attempt->n_fetched = 0;
    attempt->chosen_ms = now_ms;
    attempt->are_proofs_kept = false;
    told_debts_release(&attempt->debts);
    state_draft_close(&attempt->draft);
    intake->is_draft_gone = false;
    enum apm_err err = state_draft_open(data_dir_of(intake), DRAFT_NAME, true, &attempt->draft);
    if (err != APM_OK)
        fail_to_write(intake, err);
}

/* The hashes decide, so the draft needs neither a sync nor a record of what it has. */
static void scan_draft(struct state_attempt *attempt)
{
    const struct state_manifest *manifest = manifest_of(attempt);
    uint8_t *piece = mem_new(1, STATE_PIECE_BYTES);

    for (uint32_t i = 0; i < SCAN_PIECES && attempt->n_unscanned > 0; i++) {
        uint32_t number = manifest->n_pieces - attempt->n_unscanned--;
        if (state_draft_piece(&attempt->draft, manifest, number, piece) == APM_OK)
            state_fetch_has_piece(&attempt->fetch, number);
    }
    free(piece);
}

static void follow_orders(struct state_intake *intake, uint64_t now_ms)
{
    const struct survey_view view = view_of(intake, now_ms);

    sources_watch(&intake->attempt->fetch.sources, line_inflow(intake->peers));
    for (;;) {
        const struct fetch_order order = state_fetch_next(&intake->attempt->fetch, &view);
        switch (order.kind) {
        case FETCH_ORDER_NONE:
            return;
        case FETCH_ORDER_QUERY:
            peers_send(intake->peers, order.peer, WIRE_state_query, &order.query);
            break;
        case FETCH_ORDER_OPEN:
            open_draft(intake, now_ms);
            return;
        case FETCH_ORDER_REQUEST:
            peers_send(intake->peers, order.peer, WIRE_piece_request, &order.request);
            break;
        case FETCH_ORDER_ACCUSE:
            accuse(intake, order.peer, STRIKE_WITHHELD, "piece of a state");
            break;
        }
    }
}

/* ---- installing ---- */

/* The certificate shows that the cluster followed these proofs, also those of recoveries. */
static void keep_proofs(struct state_intake *intake)
{
    const struct survey_choice *choice = &intake->attempt->fetch.survey.choice;
    const struct proof_list *list = &intake->attempt->proofs[choice->peer];
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));

    for (uint32_t i = 0; i < list->n; i++) {
        MUST(epoch_proof_decode(list->items[i], proof) == CERT_OK);
        if (epoch_proof_epoch(proof) <= choice->epoch)
            epochs_keep(intake->epochs, proof, false);
    }
    free(proof);
    intake->attempt->are_proofs_kept = true;
}

static bool is_store_quiet(const struct state_intake *intake)
{
    return store_is_up(intake->store) && store_can_commit(intake->store) &&
           epochs_are_stored(intake->epochs) && !base_is_copying(intake->states) &&
           intake->pruner->stage == PASS_NONE;
}

static void begin_install(struct state_intake *intake, uint64_t now_ms)
{
    struct state_attempt *attempt = intake->attempt;
    const struct survey_choice *choice = &attempt->fetch.survey.choice;
    struct state_install_config config = {
        .genesis = intake->roster->genesis,
        .conninfo = conf_str(intake->env->conf, SETTING_database),
        .data_dir = data_dir_of(intake),
        .fence = store_fence(intake->store),
        .draft = &attempt->draft,
        .manifest = &choice->manifest,
        .certificate = span_of(choice->certificate, choice->certificate_size),
    };

    LOG_INFO("state_fetched", F_U64("height", choice->manifest.height),
             F_U64("pieces", choice->manifest.n_pieces), F_U64("fetched", attempt->n_fetched),
             F_U64("took_ms", now_ms - attempt->chosen_ms));
    told_debts_settle(&attempt->debts, (choice->n_validators - 1) / 3, &config.debts);
    enum apm_err err = state_install_begin(&config, &attempt->install, &intake->trouble);
    if (err != APM_OK)
        fail_attempt(intake, err);
}

static void watch_install(struct state_intake *intake)
{
    struct state_attempt *attempt = intake->attempt;
    enum apm_err err = APM_OK;

    if (attempt->is_installed || !state_install_is_over(attempt->install, &err, &intake->trouble))
        return;
    if (err != APM_OK) {
        fail_attempt(intake, err);
        return;
    }
    attempt->is_installed = true;
    LOG_WARN("state_installed", F_U64("height", manifest_of(attempt)->height),
             F_U64("height_before", intake->driver->view.committed.height),
             F_STR("meaning", "this node's ledger now begins at that height; starting anew"));
    (void)raise(SIGTERM);
}

/* ---- turns ---- */

void state_intake_turn(struct state_intake *intake, uint64_t now_ms)
{
    if (intake->attempt == nullptr && is_needed(intake->need) && now_ms >= intake->resume_ms)
        begin_attempt(intake, now_ms);
    if (intake->attempt == nullptr)
        return;
    if (intake->attempt->install != nullptr)
        watch_install(intake);
    else if (intake->attempt->n_unscanned > 0)
        scan_draft(intake->attempt);
    else
        follow_orders(intake, now_ms);

    const struct state_attempt *attempt = intake->attempt;
    if (attempt == nullptr || attempt->fetch.step != FETCH_DONE || attempt->install != nullptr)
        return;
    if (!attempt->are_proofs_kept)
        keep_proofs(intake);
    if (is_store_quiet(intake) && intake->driver->phase == NODE_RUNNING)
        begin_install(intake, now_ms);
}

uint64_t state_intake_deadline(const struct state_intake *intake)
{
    if (intake->attempt == nullptr)
        return is_needed(intake->need) ? intake->resume_ms : CLOCK_NEVER;
    return intake->attempt->n_unscanned > 0 ? 0 : clock_mono_ms() + POLL_MS;
}

bool state_intake_has_chosen(const struct state_intake *intake)
{
    return intake->attempt != nullptr && intake->attempt->fetch.step != FETCH_SURVEY;
}

bool state_intake_is_installing(const struct state_intake *intake)
{
    return intake->attempt != nullptr && intake->attempt->install != nullptr;
}

struct state_facts state_intake_facts(const struct state_intake *intake)
{
    const struct state_attempt *attempt = intake->attempt;
    struct state_facts facts = {
        .is_epoch_over = epochs_after(intake->epochs, intake->driver->view.term.epoch) != nullptr,
        .needed_ms = clock_mono_ms() - intake->need_ms,
    };

    if (state_intake_has_chosen(intake)) {
        facts.step = attempt->fetch.step == FETCH_DONE ? STATE_STEP_INSTALL : STATE_STEP_FETCH;
        facts.height = manifest_of(attempt)->height;
        facts.bytes = manifest_of(attempt)->size;
        facts.n_pieces = manifest_of(attempt)->n_pieces;
        facts.n_here = attempt->fetch.n_here;
    } else if (intake->need == NEED_CONSENT || intake->need == NEED_STATE) {
        facts.step = intake->need == NEED_CONSENT ? STATE_STEP_CONSENT : STATE_STEP_SEEK;
    }
    if (intake->trouble.text[0] != 0 && is_needed(intake->need))
        facts.trouble = intake->trouble.text;
    facts.unknown_rules = attempt != nullptr ? attempt->fetch.survey.unknown_rules : 0;
    return facts;
}
