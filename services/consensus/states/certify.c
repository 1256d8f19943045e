/* Signs this node's saved states, reports the signatures to the other validators, and takes theirs.
 */
#include "services/consensus/states/states.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"

/* A report is repeated for validators that were away, and news waits for more news. */
constexpr unsigned REPEAT_MS = 2000;
constexpr unsigned NEWS_MS = 20;
constexpr unsigned VOTE_BYTES_MAX = 128;

static const struct validator_set *set_of(const struct states *states)
{
    return core_set(states->driver->core);
}

/* An observer's signer may refuse everything, which would stop the node. */
static bool may_sign(const struct states *states)
{
    const struct core_view *view = &states->driver->view;

    return view->self < set_of(states)->n && !view->is_observing &&
           key_eq(&set_of(states)->keys[view->self], &states->roster->key);
}

static bool is_signed(const struct states *states, const struct saved_state *state)
{
    return (state->collected.signers >> states->driver->view.self & 1) != 0;
}

/* ---- counting ---- */

static void log_differing(struct states *states)
{
    char names[256];
    uint64_t height, differing = state_book_differing(&states->book, &height);

    if (differing == states->logged_differing)
        return;
    roster_names_of(states->roster, differing, names, sizeof(names));
    if ((differing & ~states->logged_differing) != 0)
        LOG_ERROR("states_differ", F_U64("height", height), F_STR("from", names),
                  F_STR("next", "apm2 ledger states"));
    else if (differing == 0)
        LOG_INFO("states_agree");
    states->logged_differing = differing;
}

uint32_t certify_count(struct states *states)
{
    struct state_count count = {0};

    if (states->driver->phase != NODE_LOADING)
        count = state_book_count(&states->book, set_of(states));
    for (uint32_t i = 0; i < states->book.n; i++)
        if ((count.certified >> i & 1) != 0)
            LOG_INFO("state_certified", F_U64("height", states->book.states[i].manifest.height),
                     F_U64("epoch", set_of(states)->epoch));
    for (uint64_t left = count.forgers; left != 0; left &= left - 1)
        peers_refuse(states->peers, (uint32_t)__builtin_ctzll(left), LABEL_bad_signature,
                     "signature of a saved state");
    log_differing(states);
    states_remove_spare(states);
    return count.n_checks;
}

void certify_hear(struct states *states, uint32_t from, const struct wire_state_report *report)
{
    if (report->epoch != set_of(states)->epoch || from >= set_of(states)->n)
        return;
    if (!state_book_hear(&states->book, from, report)) {
        peers_refuse(states->peers, from, LABEL_malformed, "report of saved states");
        return;
    }
    for (uint32_t n_checks = certify_count(states); n_checks > 0; n_checks--)
        peers_checked(states->peers, from);
}

void certify_enter_epoch(struct states *states)
{
    state_book_enter_epoch(&states->book);
    states->logged_differing = 0;
}

/* ---- signing ---- */

static void on_signed(void *context, uint64_t height, const struct sig *signature)
{
    struct states *states = context;
    struct saved_state *state = state_book_at(&states->book, height);
    uint32_t self = states->driver->view.self;

    states->is_signing = false;
    /* The epoch, or the state at this height, may have changed meanwhile. */
    if (state == nullptr ||
        state_signature_verify(set_of(states), self, &state->manifest.id, signature) != CERT_OK) {
        states->sign_resume_ms = clock_mono_ms() + REPEAT_MS;
        return;
    }
    state_book_sign(state, self, signature);
    states->has_news = true;
    (void)certify_count(states);
}

/* One at a time and the newest first, so that votes never queue behind many. */
static void sign_next(struct states *states)
{
    const struct validator_set *set = set_of(states);

    for (uint32_t i = states->book.n; i-- > 0;) {
        const struct saved_state *state = &states->book.states[i];
        if (is_signed(states, state))
            continue;
        struct statement statement = {
            .context = states, .ticket = state->manifest.height, .done = on_signed};
        statement.size =
            statement_state(&set->chain, set->epoch, &state->manifest.id, statement.bytes);
        states->is_signing = statements_ask(states->statements, &statement);
        return;
    }
}

/* ---- reporting ---- */

static uint32_t list_votes(const struct states *states, uint8_t (*ret_bytes)[VOTE_BYTES_MAX],
                           struct span *ret_votes)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < states->book.n; i++) {
        const struct saved_state *state = &states->book.states[i];
        if (!is_signed(states, state))
            continue;
        const struct wire_state_vote vote = {state->manifest.height, state->manifest.id,
                                             state->collected.sigs[states->driver->view.self]};
        size_t size = wire_encode(WIRE_state_vote, &vote, ret_bytes[n], VOTE_BYTES_MAX);
        MUST(size > 0);
        ret_votes[n] = span_of(ret_bytes[n], size);
        n++;
    }
    return n;
}

static void report(struct states *states, uint64_t now_ms)
{
    uint8_t bytes[STATE_VOTES_MAX][VOTE_BYTES_MAX];
    struct span votes[STATE_VOTES_MAX];
    const struct wire_state_report message = {
        .epoch = set_of(states)->epoch,
        .interval = conf_u64(states->env->conf, SETTING_state_interval),
        .votes = {.n = list_votes(states, bytes, votes), .items = votes},
    };

    for (uint32_t i = 0; i < set_of(states)->n; i++)
        if (i != states->driver->view.self && peers_is_heard(states->peers, i, now_ms))
            peers_send(states->peers, i, WIRE_state_report, &message);
    states->reported_ms = now_ms;
    states->has_news = false;
}

uint64_t certify_deadline(const struct states *states)
{
    if (states->book.n == 0 || !may_sign(states))
        return CLOCK_NEVER;
    return states->reported_ms + (states->has_news ? NEWS_MS : REPEAT_MS);
}

void certify_turn(struct states *states, uint64_t now_ms)
{
    if (states->book.n == 0 || !may_sign(states))
        return;
    if (!states->is_signing && now_ms >= states->sign_resume_ms)
        sign_next(states);
    if (now_ms >= certify_deadline(states))
        report(states, now_ms);
}
