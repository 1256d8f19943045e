#include "services/libapm2/confirm/quorum_read.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/confirm/witnesses.h"

/* The waits in this file are those of a fast network, and grow with the measured round trip.
 * For the first answer; and for the others, beyond twice the time that the first one took. */
constexpr unsigned FIRST_ANSWER_MS = 100;
constexpr unsigned SLACK_MS = 5;
constexpr unsigned PAGE_SLACK_MS = 25;
constexpr unsigned SLACK_MAX_MS = 200;
/* From then on the details of f + 1 will do. */
constexpr unsigned OVERDUE_MS = 2000;
/* An honest validator that is connected says something within 4 s (READ 5). */
constexpr unsigned SILENT_MS = 4500;
constexpr unsigned LINGER_MS = 40;
constexpr unsigned HEARING_ROUND_MS = 150;
/* A hearing delays its read, and on a busy resource most find no liar. */
constexpr unsigned HEARING_EVERY_MS = 1000;

enum phase { GATHERING, LINGERING, HEARING, ENDED };

/* What the reads of one engine learn from each other. */
struct read_history {
    uint64_t next_hearing_ms;
    struct round_trip trip; /* of first answers: a busy cluster must not get every read twice */
};

struct quorum_read {
    struct task task;
    struct task *owner;
    struct quorum_read_plan plan; /* only its flags are used */
    char *verb, *args;
    struct witnesses witnesses;
    enum phase phase;
    struct request *request; /* that it works for; nullptr: its owner takes the answer */
    struct request_delegate delegate;
    uint64_t began_ms, overdue_ms;
    uint64_t latency_ms; /* of the first answer; CLOCK_NEVER: there was none */
    uint64_t next_ms;    /* when the present round or phase is over */
    uint32_t n_rounds;
    bool was_answered, was_split;

    enum apm2_read_end end;
    struct agreed_answer agreed;
    uint64_t agreeing, suspects;
    uint64_t clogged;  /* their links were busy with other transfers when the read began */
    uint64_t laggards; /* had not done their part when more peers had to be asked */
    struct answer_digest *first_round; /* of the hearing */
};

static const struct peer_table *peers_of(const struct quorum_read *quorum)
{
    return engine_peers(quorum->task.engine);
}

static uint64_t all_peers(const struct quorum_read *quorum)
{
    return peer_table_all(peers_of(quorum));
}

static struct read_history *history_of(const struct quorum_read *quorum)
{
    static const struct engine_part part = {sizeof(struct read_history), nullptr};

    return engine_part(quorum->task.engine, &part);
}

static uint64_t allowance_ms(const struct quorum_read *quorum)
{
    return max_u64(peers_of(quorum)->allowance_ms,
                   round_trip_allowance_ms(&history_of(quorum)->trip));
}

static void end_request(struct request *request, struct agreed_answer *agreed)
{
    bool is_refused = agreed->refusal.error[0] != 0;

    request->receipt.detail = agreed->refusal;
    *(is_refused ? &request->refusal : &request->answer) = agreed->text;
    agreed->text = nullptr;
    request_end(request, is_refused ? APM2_FATE_REFUSED : APM2_FATE_FINAL);
}

static void finish(struct quorum_read *quorum, enum apm2_read_end end)
{
    quorum->phase = ENDED;
    quorum->end = end;
    witnesses_forget(&quorum->witnesses);
    list_remove(&quorum->witnesses.fanout.on_peers.link);
    task_cancel(&quorum->task);
    if (quorum->request != nullptr)
        end_request(quorum->request, &quorum->agreed);
    else
        task_soon(quorum->owner);
}

/* ---- the hearing (tally.h) ---- */

static void begin_hearing_round(struct quorum_read *quorum, uint64_t now_ms)
{
    witnesses_forget(&quorum->witnesses);
    fanout_call(&quorum->witnesses.fanout, quorum->agreeing | quorum->suspects, now_ms);
    quorum->n_rounds++;
    quorum->next_ms = now_ms + HEARING_ROUND_MS + 2 * quorum->latency_ms;
}

static void begin_hearing(struct quorum_read *quorum, uint64_t now_ms)
{
    struct engine *engine = quorum->task.engine;
    const struct tally round = witnesses_examine(&quorum->witnesses);
    const struct answer_digest *agreed = &round.digests[peer_set_first(quorum->agreeing)];

    quorum->suspects = tally_dissenters(&round, agreed) & ~peer_table_doubted(engine_peers(engine));
    if (quorum->suspects == 0 || now_ms < history_of(quorum)->next_hearing_ms) {
        finish(quorum, APM2_READ_CONFIRMED);
        return;
    }
    history_of(quorum)->next_hearing_ms =
        now_ms + HEARING_EVERY_MS + 8 * peers_of(quorum)->allowance_ms;
    quorum->first_round = mem_new(round.n_peers, sizeof(struct answer_digest));
    memcpy(quorum->first_round, round.digests, round.n_peers * sizeof(struct answer_digest));
    quorum->witnesses.senders = quorum->suspects & quorum->witnesses.senders;
    quorum->phase = HEARING;
    quorum->n_rounds = 1;
    begin_hearing_round(quorum, now_ms);
}

static void go_on_hearing(struct quorum_read *quorum, uint64_t now_ms)
{
    const struct answer_digest *agreed = &quorum->first_round[peer_set_first(quorum->agreeing)];
    uint64_t awaited = quorum->agreeing | quorum->suspects;

    if ((awaited & ~witnesses_told(&quorum->witnesses)) != 0 && now_ms < quorum->next_ms)
        return;
    const struct tally round = witnesses_examine(&quorum->witnesses);
    const struct tally first = {quorum->first_round, round.n_peers, round.n_needed, 0, false};
    quorum->suspects &= tally_dissenters(&round, agreed);
    if (quorum->suspects != 0 && quorum->n_rounds < HEARING_ROUNDS) {
        begin_hearing_round(quorum, now_ms);
        return;
    }
    for (uint64_t guilty = tally_convict(&first, &round, agreed, quorum->suspects); guilty != 0;
         guilty &= guilty - 1)
        peer_table_doubt(peers_of(quorum), peer_set_first(guilty));
    finish(quorum, APM2_READ_CONFIRMED);
}

static void linger(struct quorum_read *quorum, uint64_t now_ms)
{
    const struct witnesses *witnesses = &quorum->witnesses;
    uint64_t told = witnesses_told(witnesses);

    if (told != all_peers(quorum) && now_ms < quorum->next_ms)
        return;
    if (told == quorum->agreeing)
        finish(quorum, APM2_READ_CONFIRMED);
    else
        begin_hearing(quorum, now_ms);
}

static void settle(struct quorum_read *quorum, uint64_t peers, uint64_t now_ms)
{
    const struct witnesses *witnesses = &quorum->witnesses;

    quorum->agreed = witnesses_agreed(witnesses, peers, witnesses->fanout.n_needed);
    quorum->agreeing = peers;
    peer_table_demote(peers_of(quorum), quorum->laggards);
    peer_table_demote(peers_of(quorum), witnesses->fanout.called & ~peers);
    quorum->phase = LINGERING;
    quorum->next_ms = now_ms + (quorum->plan.asks_all ? LINGER_MS : 0);
    linger(quorum, now_ms);
}

/* ---- gathering ---- */

/* A peer that has said anything at all is not absent, but only busy. */
static uint64_t find_absent(const struct quorum_read *quorum, uint64_t now_ms)
{
    uint64_t silent_ms = SILENT_MS + allowance_ms(quorum);
    const struct witnesses *witnesses = &quorum->witnesses;
    uint64_t age_ms = now_ms - quorum->began_ms, absent = 0;

    for (uint32_t i = 0; i < witnesses->n_peers; i++) {
        const struct link *link = peers_of(quorum)->by_peer[i];
        if (link_is_out_of_reach(link) ||
            min_u64(age_ms, link_silence_ms(link)) >=
                silent_ms + peer_table_allowance_ms(peers_of(quorum), i))
            absent |= peer_bit(i);
    }
    return absent;
}

/* True: it has ended. */
static bool give_up(struct quorum_read *quorum, uint64_t absent)
{
    const struct witnesses *witnesses = &quorum->witnesses;
    uint64_t told = witnesses_told(witnesses), able = all_peers(quorum) & ~(absent & ~told);
    uint64_t believed = told & ~peer_table_doubted(engine_peers(quorum->task.engine));
    bool are_too_few = peer_set_count(able) < witnesses->fanout.n_needed;

    if (!quorum->plan.may_give_up || quorum->was_split || told != believed)
        return false;
    if (are_too_few && told != 0) {
        finish(quorum, APM2_READ_TOO_FEW);
    } else if (quorum->plan.may_end_unanswered && told == 0 &&
               (able & ~witnesses->not_current) == 0) {
        finish(quorum, are_too_few ? APM2_READ_UNREACHABLE : APM2_READ_NOT_CURRENT);
    }
    return quorum->phase == ENDED;
}

static uint64_t slack_ms(const struct quorum_read *quorum)
{
    return retry_pause_ms(form_is_page(quorum->plan.form) ? PAGE_SLACK_MS : SLACK_MS,
                          quorum->n_rounds, SLACK_MAX_MS);
}

/* Those that have answered with a digest are preferred. */
static void add_senders(struct quorum_read *quorum, uint32_t n, uint64_t now_ms)
{
    struct witnesses *witnesses = &quorum->witnesses;
    const uint64_t others = all_peers(quorum) & ~witnesses->senders;
    const uint64_t proven =
        peer_table_best(peers_of(quorum), others & witnesses_told(witnesses), n);
    const uint64_t added = peer_table_fill(peers_of(quorum), proven, others, n);

    witnesses->senders |= added;
    fanout_cancel(&witnesses->fanout, added);
    fanout_call(&witnesses->fanout, added, now_ms);
}

/* One of f + 1 senders is honest, so all are asked only when senders have failed or differed. A
 * sender that was outpaced gets one successor. */
static void ask_for_content(struct quorum_read *quorum, uint64_t now_ms)
{
    struct witnesses *witnesses = &quorum->witnesses;
    const uint64_t senders = witnesses->senders, told = witnesses_told(witnesses);
    const uint32_t n_needed = witnesses->fanout.n_needed;
    const uint64_t sending =
        senders & ~told & peer_table_where(peers_of(quorum), link_is_transferring);

    if (sending != 0 && sending == senders) {
        add_senders(quorum, 1, now_ms);
        quorum->n_rounds = UINT8_MAX; /* the longest slack, for its answer to begin */
    } else if (peer_set_count(senders) > 1 ||
               (senders & (told | quorum->witnesses.fanout.failing)) != 0) {
        witnesses->senders = UINT64_MAX;
    } else if (told != 0) {
        add_senders(quorum, n_needed - 1, now_ms);
    }
}

/* True: all that is missing may be crossing a narrow line, where each further copy would slow it
 * down. Of a page only the content is large, so other nodes can still be asked for its digest. */
static bool is_travelling(const struct quorum_read *quorum, const struct tally *tally)
{
    const struct witnesses *witnesses = &quorum->witnesses;
    const uint64_t travelling = fanout_travelling(&witnesses->fanout);

    if (form_is_page(quorum->plan.form))
        return !tally_has_content(tally) && (travelling & witnesses->senders) != 0;
    return quorum->witnesses.context.form == ANSWER_IN_JSON && travelling != 0 &&
           (travelling & quorum->clogged) == 0 &&
           peer_set_count(travelling | witnesses_told(witnesses)) >= witnesses->fanout.n_needed;
}

/* First the peers that were not asked, and then again those whose answers settle nothing. */
static void ask_more(struct quorum_read *quorum, const struct tally *tally, uint64_t now_ms)
{
    struct witnesses *witnesses = &quorum->witnesses;
    uint64_t told = witnesses_told(witnesses),
             spare = all_peers(quorum) & ~witnesses->fanout.called;
    bool are_enough = peer_set_count(told) >= witnesses->fanout.n_needed;
    bool needs_spare = spare != 0 && (are_enough || quorum->witnesses.fanout.failing != 0);

    if (!needs_spare && now_ms < quorum->next_ms)
        return;
    if (is_travelling(quorum, tally)) {
        fanout_call(&witnesses->fanout, form_is_page(quorum->plan.form) ? spare : 0, now_ms);
        quorum->next_ms = now_ms + LINK_TRANSFER_POLL_MS;
        return;
    }
    if (peer_set_count(witnesses->senders) == 1)
        quorum->laggards = (witnesses->fanout.called & ~told) |
                           (witnesses->senders & tally_without_content(tally));
    if (form_is_page(quorum->plan.form) && !tally_has_content(tally))
        ask_for_content(quorum, now_ms);
    if (spare != 0 || are_enough)
        fanout_call(&witnesses->fanout, spare != 0 ? spare : told, now_ms);
    quorum->n_rounds += spare == 0;
    quorum->next_ms = now_ms + slack_ms(quorum) +
                      (quorum->latency_ms != CLOCK_NEVER ? 2 * quorum->latency_ms : 0);
}

static void note_first_answer(struct quorum_read *quorum, uint32_t peer, uint64_t now_ms)
{
    const struct fanout *fanout = &quorum->witnesses.fanout;

    quorum->was_answered = true;
    quorum->latency_ms =
        min_u64(now_ms - fanout->peers[peer].asked_ms, SLACK_MAX_MS + allowance_ms(quorum));
    quorum->overdue_ms = now_ms + OVERDUE_MS + peers_of(quorum)->allowance_ms;
    round_trip_add(&history_of(quorum)->trip, quorum->latency_ms);
    quorum->n_rounds = 0;
    quorum->next_ms =
        now_ms + max_u64(quorum->latency_ms, allowance_ms(quorum) / 2) + slack_ms(quorum);
}

/* True: it is settled, or has ended. `hopeless` counts as absent. */
static bool judge(struct quorum_read *quorum, uint64_t hopeless, uint64_t now_ms,
                  struct tally *ret_tally)
{
    struct tally tally = witnesses_examine(&quorum->witnesses);

    tally.absent = find_absent(quorum, now_ms) | hopeless;
    tally.is_overdue = now_ms >= quorum->overdue_ms;
    quorum->was_split |= tally_is_split(&tally);
    uint64_t peers = tally_settle(&tally);
    if (peers != 0)
        settle(quorum, peers, now_ms);
    *ret_tally = tally;
    return peers != 0 || give_up(quorum, tally.absent);
}

/* The usual read needs no answer to be parsed: f + 1 were asked, and send the same bytes. */
static void gather(struct quorum_read *quorum, uint64_t now_ms)
{
    const struct witnesses *witnesses = &quorum->witnesses;
    uint64_t told = witnesses_told(witnesses);
    bool are_enough = peer_set_count(told) >= witnesses->fanout.n_needed;
    struct tally tally;

    if (told != 0 && quorum->latency_ms == CLOCK_NEVER)
        note_first_answer(quorum, peer_set_first(told), now_ms);
    if (are_enough && witnesses_say_alike(witnesses, told))
        settle(quorum, told, now_ms);
    else if (!are_enough && quorum->witnesses.fanout.failing == 0 && now_ms < quorum->next_ms)
        return;
    else if (!judge(quorum, 0, now_ms, &tally))
        ask_more(quorum, &tally, now_ms);
}

static void ask_first(struct quorum_read *quorum, uint64_t now_ms)
{
    const struct peer_table *peers = peers_of(quorum);
    const uint64_t idle = peer_table_all(peers) & ~peer_table_where(peers, link_is_transferring);
    const uint64_t chosen = peer_table_best(
        peers, peer_set_count(idle) > peers->n_needed ? idle : peer_table_all(peers),
        peers->n_needed);

    quorum->clogged = ~idle;
    quorum->witnesses.senders = peer_table_best(peers, chosen, 1);
    fanout_widen(&quorum->witnesses.fanout, quorum->plan.asks_all ? UINT64_MAX : chosen);
    quorum->laggards = 0;
    quorum->latency_ms = quorum->overdue_ms = CLOCK_NEVER;
    quorum->next_ms = now_ms + FIRST_ANSWER_MS + allowance_ms(quorum);
}

static void step(struct task *task, uint64_t now_ms)
{
    struct quorum_read *quorum = OWNER_OF(task, struct quorum_read, task);
    bool is_current = fanout_is_current(&quorum->witnesses.fanout);

    fanout_collect(&quorum->witnesses.fanout, now_ms);
    if (quorum->phase == GATHERING && !is_current)
        ask_first(quorum, now_ms);
    else if (!is_current)
        finish(quorum, APM2_READ_CONFIRMED);
    if (quorum->phase == GATHERING)
        gather(quorum, now_ms);
    else if (quorum->phase == LINGERING)
        linger(quorum, now_ms);
    else if (quorum->phase == HEARING)
        go_on_hearing(quorum, now_ms);
    if (quorum->phase == ENDED)
        return;
    fanout_send(&quorum->witnesses.fanout, now_ms);
    task_at(task, quorum->next_ms);
}

/* ---- for the owner ---- */

static struct read_context context_of(const struct quorum_read_plan *plan)
{
    json_t *args = plan->args != nullptr ? answer_read(plan->args) : nullptr;
    const struct read_context context = {
        .rule = read_rule_for(plan->verb),
        .form = plan->form,
        .table = plan->table,
        .is_stale = plan->page != nullptr ? (plan->page->flags & READ_STALE) != 0
                                          : json_is_true(json_object_get(args, "stale")),
        .is_for_bundle = json_object_get(args, "bundle") != nullptr,
    };

    json_decref(args);
    return context;
}

static char *copy_or_null(const char *text)
{
    return text != nullptr ? mem_strdup(text) : nullptr;
}

struct quorum_read *quorum_read_start(struct task *owner, const struct quorum_read_plan *plan)
{
    struct quorum_read *quorum = mem_new(1, sizeof(*quorum));

    *quorum = (struct quorum_read){.task = {.engine = owner->engine, .step = step},
                                   .owner = owner,
                                   .plan = *plan,
                                   .verb = mem_strdup(plan->verb),
                                   .args = copy_or_null(plan->args),

                                   .began_ms = io_now_ms()};
    quorum->witnesses =
        (struct witnesses){.context = context_of(plan), .verb = quorum->verb, .args = quorum->args};
    if (plan->page != nullptr) {
        quorum->witnesses.for_senders.page = quorum->witnesses.for_witnesses.page = *plan->page;
        quorum->witnesses.for_witnesses.page.flags |= READ_WITNESS;
    }
    witnesses_init(&quorum->witnesses, &quorum->task);
    task_soon(&quorum->task);
    return quorum;
}

static void explain_request(struct request_delegate *delegate, struct apm2_error_detail *ret_detail)
{
    quorum_read_explain(OWNER_OF(delegate, struct quorum_read, delegate), ret_detail);
}

static void release_request(struct request_delegate *delegate)
{
    quorum_read_free(&(struct quorum_read *){OWNER_OF(delegate, struct quorum_read, delegate)});
}

struct request *quorum_request(struct task *owner, const char *verb, json_t *args)
{
    const struct fanout_query query = fanout_query_of(verb, args);
    struct quorum_read *quorum =
        quorum_read_start(owner, &(struct quorum_read_plan){.verb = verb, .args = query.args});

    free(query.args);
    quorum->delegate = (struct request_delegate){explain_request, release_request};
    quorum->request = request_delegated(owner, verb, &quorum->delegate);
    return quorum->request;
}

struct request *quorum_request_urgently(struct task *owner, const char *verb, json_t *args)
{
    struct request *request = quorum_request(owner, verb, args);

    OWNER_OF(request->delegate, struct quorum_read, delegate)->witnesses.fanout.is_urgent = true;
    return request;
}

void quorum_read_free(struct quorum_read **quorum)
{
    struct quorum_read *self = *quorum;
    if (self == nullptr)
        return;

    witnesses_release(&self->witnesses);
    task_cancel(&self->task);
    agreed_answer_release(&self->agreed);
    free(self->first_round);
    free(self->verb);
    free(self->args);
    free(self);
    *quorum = nullptr;
}

void quorum_read_hurry(struct quorum_read *quorum)
{
    const struct witnesses *witnesses = &quorum->witnesses;
    bool is_current = fanout_is_current(&witnesses->fanout);
    struct tally tally;

    if (quorum->phase == GATHERING && is_current &&
        !judge(quorum,
               witnesses->fanout.unsent & ~witnesses->fanout.reached &
                   ~peer_table_where(peers_of(quorum), link_is_over_limit),
               io_now_ms(), &tally) &&
        quorum->plan.may_end_unanswered && !quorum->was_answered)
        finish(quorum, APM2_READ_NOT_CURRENT);
    if (quorum->phase == LINGERING || quorum->phase == HEARING)
        finish(quorum, APM2_READ_CONFIRMED);
}

enum apm2_read_end quorum_read_end(const struct quorum_read *quorum)
{
    return quorum->end;
}

struct agreed_answer *quorum_read_answer(struct quorum_read *quorum)
{
    return &quorum->agreed;
}

void quorum_read_explain(const struct quorum_read *quorum, struct apm2_error_detail *ret_detail)
{
    const struct witnesses *witnesses = &quorum->witnesses;

    if (witnesses->put_off.error[0] != 0)
        peer_table_fail(peers_of(quorum), apm_err_named(witnesses->put_off.error),
                        witnesses->put_off.text, ret_detail);
    else if (quorum->was_split)
        peer_table_fail(peers_of(quorum), APM_ERR_UNDECIDED,
                        "the validators that answer contradict each other, and too few agree",
                        ret_detail);
    else if (quorum->was_answered)
        peer_table_fail(peers_of(quorum), APM_ERR_UNDECIDED, TOO_FEW_TEXT, ret_detail);
    else if (witnesses->fanout.reached != 0 || witnesses->fanout.called == 0)
        peer_table_fail(peers_of(quorum), APM_ERR_TIMED_OUT, NO_ANSWER_TEXT, ret_detail);
    else
        peer_table_explain_unsent(peers_of(quorum), ret_detail);
}
