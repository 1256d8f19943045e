#include "services/libapm2/inquiry.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/opinion.h"
#include "services/libapm2/witnesses.h"

/* For the first answer; and for the others, beyond twice the time that the first one took. */
#define FIRST_ANSWER_MS 100u
#define SLACK_MS 5u
#define PAGE_SLACK_MS 25u
#define SLACK_MAX_MS 200u
/* From then on the details of f + 1 will do. */
#define OVERDUE_MS 2000u
/* An honest validator that is connected says something within 4 s (READ 5). */
#define SILENT_MS 4500u
#define LINGER_MS 40u
#define HEARING_ROUND_MS 150u
/* A hearing delays its read, and on a busy resource most find no liar. */
#define HEARING_EVERY_MS 1000u

enum phase { GATHERING, LINGERING, HEARING, ENDED };

struct inquiry {
    struct task task;
    struct task *owner;
    struct inquiry_plan plan; /* only its flags are used */
    char *verb, *args, *digest_args;
    struct witnesses witnesses;
    enum phase phase;
    uint64_t n_turns; /* of the engine, when the witnesses were seated */
    uint64_t began_ms, seated_ms;
    uint64_t latency_ms; /* of the first answer; CLOCK_NEVER: there was none */
    uint64_t next_ms;    /* when the present round or phase is over */
    uint32_t n_rounds;
    bool was_answered, was_split;

    enum apm2_read_end end;
    struct finding finding;
    uint64_t agreeing, suspects;
    struct testimony *first_round; /* of the hearing */
};

static uint64_t all_seats(const struct inquiry *inquiry)
{
    uint32_t n = inquiry->witnesses.shape.n_seats;

    return n >= VALIDATORS_MAX ? UINT64_MAX : (UINT64_C(1) << n) - 1;
}

static void finish(struct inquiry *inquiry, enum apm2_read_end end)
{
    inquiry->phase = ENDED;
    inquiry->end = end;
    witnesses_forget(&inquiry->witnesses);
    task_cancel(&inquiry->task);
    task_soon(inquiry->owner);
}

/* ---- the hearing (tally.h) ---- */

static void begin_hearing_round(struct inquiry *inquiry, uint64_t now_ms)
{
    witnesses_forget(&inquiry->witnesses);
    witnesses_call(&inquiry->witnesses, inquiry->agreeing | inquiry->suspects, now_ms);
    inquiry->n_rounds++;
    inquiry->next_ms = now_ms + HEARING_ROUND_MS + 2 * inquiry->latency_ms;
}

static void begin_hearing(struct inquiry *inquiry, uint64_t now_ms)
{
    struct engine *engine = inquiry->task.engine;
    const struct tally round = witnesses_examine(&inquiry->witnesses);
    const struct testimony *agreed = &round.testimonies[seats_first(inquiry->agreeing)];

    inquiry->suspects = tally_dissenters(&round, agreed) & ~panel_doubted(engine->panel);
    if (inquiry->suspects == 0 || now_ms < engine->next_hearing_ms) {
        finish(inquiry, APM2_READ_CONFIRMED);
        return;
    }
    engine->next_hearing_ms = now_ms + HEARING_EVERY_MS;
    inquiry->first_round = mem_new(round.n_seats, sizeof(struct testimony));
    memcpy(inquiry->first_round, round.testimonies, round.n_seats * sizeof(struct testimony));
    inquiry->witnesses.senders = inquiry->suspects & inquiry->witnesses.senders;
    inquiry->phase = HEARING;
    inquiry->n_rounds = 1;
    begin_hearing_round(inquiry, now_ms);
}

static void go_on_hearing(struct inquiry *inquiry, uint64_t now_ms)
{
    const struct testimony *agreed = &inquiry->first_round[seats_first(inquiry->agreeing)];
    uint64_t awaited = inquiry->agreeing | inquiry->suspects;

    if ((awaited & ~witnesses_told(&inquiry->witnesses)) != 0 && now_ms < inquiry->next_ms)
        return;
    const struct tally round = witnesses_examine(&inquiry->witnesses);
    const struct tally first = {inquiry->first_round, round.n_seats, round.n_needed, 0, false};
    inquiry->suspects &= tally_dissenters(&round, agreed);
    if (inquiry->suspects != 0 && inquiry->n_rounds < HEARING_ROUNDS) {
        begin_hearing_round(inquiry, now_ms);
        return;
    }
    for (uint64_t guilty = tally_convict(&first, &round, agreed, inquiry->suspects); guilty != 0;
         guilty &= guilty - 1)
        panel_doubt(inquiry->task.engine->panel, seats_first(guilty));
    finish(inquiry, APM2_READ_CONFIRMED);
}

static void linger(struct inquiry *inquiry, uint64_t now_ms)
{
    const struct witnesses *witnesses = &inquiry->witnesses;
    uint64_t told = witnesses_told(witnesses);

    if ((told | witnesses->ignorant) != all_seats(inquiry) && now_ms < inquiry->next_ms)
        return;
    if (told == inquiry->agreeing)
        finish(inquiry, APM2_READ_CONFIRMED);
    else
        begin_hearing(inquiry, now_ms);
}

static void settle(struct inquiry *inquiry, uint64_t seats, uint64_t now_ms)
{
    const struct witnesses *witnesses = &inquiry->witnesses;

    inquiry->finding = witnesses_finding(witnesses, seats, witnesses->shape.n_needed);
    inquiry->agreeing = inquiry->task.engine->witnesses = seats;
    inquiry->phase = LINGERING;
    inquiry->next_ms = now_ms + (inquiry->plan.asks_all ? LINGER_MS : 0);
    linger(inquiry, now_ms);
}

/* ---- gathering ---- */

/* A seat that has said anything at all is not absent: a liar that answers at once must not make its
 * word count while the others are busy. */
static uint64_t find_absent(const struct inquiry *inquiry, uint64_t now_ms)
{
    const struct apm2_panel *panel = inquiry->task.engine->panel;
    const struct witnesses *witnesses = &inquiry->witnesses;
    uint64_t age_ms = now_ms - inquiry->began_ms, absent = witnesses->ignorant;

    for (uint32_t i = 0; i < witnesses->shape.n_seats; i++) {
        bool has_failed = (witnesses->failing & seat_bit(i)) != 0;
        if ((has_failed && panel_is_out_of_reach(panel, i)) ||
            (age_ms >= SILENT_MS && panel_silence_ms(panel, i) >= SILENT_MS))
            absent |= seat_bit(i);
    }
    return absent;
}

/* True: it has ended. */
static bool fall_short(struct inquiry *inquiry, uint64_t absent)
{
    const struct witnesses *witnesses = &inquiry->witnesses;
    uint64_t told = witnesses_told(witnesses), able = all_seats(inquiry) & ~(absent & ~told);
    uint64_t believed = told & ~panel_doubted(inquiry->task.engine->panel);
    bool are_too_few = seats_count(able) < witnesses->shape.n_needed;

    if (!inquiry->plan.may_fall_short || inquiry->was_split || told != believed)
        return false;
    if (are_too_few && witnesses->ignorant != 0) {
        finish(inquiry, APM2_READ_TOO_OLD);
    } else if (are_too_few && told != 0) {
        inquiry->finding = witnesses_finding(witnesses, seat_bit(seats_first(told)), 1);
        finish(inquiry, APM2_READ_TOO_FEW);
    } else if (inquiry->plan.may_end_unanswered && told == 0 &&
               (able & ~witnesses->not_current) == 0) {
        finish(inquiry, are_too_few ? APM2_READ_UNREACHABLE : APM2_READ_NOT_CURRENT);
    }
    return inquiry->phase == ENDED;
}

static uint64_t slack_ms(const struct inquiry *inquiry)
{
    return retry_pause_ms(inquiry->digest_args != NULL ? PAGE_SLACK_MS : SLACK_MS,
                          inquiry->n_rounds, SLACK_MAX_MS);
}

/* First the seats that were not asked, and then again those whose answers settle nothing. */
static void ask_more(struct inquiry *inquiry, const struct tally *tally, uint64_t now_ms)
{
    struct witnesses *witnesses = &inquiry->witnesses;
    uint64_t told = witnesses_told(witnesses), spare = all_seats(inquiry) & ~witnesses->called;
    bool are_enough = seats_count(told) >= witnesses->shape.n_needed;
    bool needs_spare = spare != 0 && (are_enough || witnesses->failing != 0);

    if (!needs_spare && now_ms < inquiry->next_ms)
        return;
    if (!tally_has_content(tally))
        witnesses->senders = UINT64_MAX;
    if (spare != 0 || are_enough)
        witnesses_call(witnesses, spare != 0 ? spare : told, now_ms);
    inquiry->n_rounds += spare == 0;
    inquiry->next_ms = now_ms + slack_ms(inquiry) +
                       (inquiry->latency_ms != CLOCK_NEVER ? 2 * inquiry->latency_ms : 0);
}

static void note_first_answer(struct inquiry *inquiry, uint64_t now_ms)
{
    inquiry->was_answered = true;
    inquiry->latency_ms = earlier_ms(now_ms - inquiry->seated_ms, SLACK_MAX_MS);
    inquiry->n_rounds = 0;
    inquiry->next_ms = now_ms + inquiry->latency_ms + slack_ms(inquiry);
}

/* True: it is settled, or has ended. `hopeless` counts as absent. */
static bool judge(struct inquiry *inquiry, uint64_t hopeless, uint64_t now_ms,
                  struct tally *ret_tally)
{
    struct tally tally = witnesses_examine(&inquiry->witnesses);

    tally.absent = find_absent(inquiry, now_ms) | hopeless;
    tally.is_overdue = now_ms >= inquiry->seated_ms + OVERDUE_MS;
    inquiry->was_split |= tally_is_split(&tally);
    uint64_t seats = tally_settle(&tally);
    if (seats != 0)
        settle(inquiry, seats, now_ms);
    *ret_tally = tally;
    return seats != 0 || fall_short(inquiry, tally.absent);
}

/* The usual read needs no answer to be parsed: f + 1 were asked, and send the same bytes. */
static void gather(struct inquiry *inquiry, uint64_t now_ms)
{
    const struct witnesses *witnesses = &inquiry->witnesses;
    uint64_t told = witnesses_told(witnesses);
    bool are_enough = seats_count(told) >= witnesses->shape.n_needed;
    struct tally tally;

    if (told != 0 && inquiry->latency_ms == CLOCK_NEVER)
        note_first_answer(inquiry, now_ms);
    if (are_enough && witnesses_say_alike(witnesses, told))
        settle(inquiry, told, now_ms);
    else if (!are_enough && witnesses->failing == 0 && now_ms < inquiry->next_ms)
        return;
    else if (!judge(inquiry, 0, now_ms, &tally))
        ask_more(inquiry, &tally, now_ms);
}

/* Those that agreed last time come first, and those that have lied last. */
static uint64_t choose_first_asked(const struct inquiry *inquiry)
{
    const struct engine *engine = inquiry->task.engine;
    uint64_t trusted = all_seats(inquiry) & ~panel_doubted(engine->panel), chosen = 0;
    const uint64_t ranks[] = {trusted & engine->witnesses, trusted, all_seats(inquiry)};

    for (size_t i = 0; i < N_ELEMENTS(ranks); i++)
        while ((ranks[i] & ~chosen) != 0 && seats_count(chosen) < inquiry->witnesses.shape.n_needed)
            chosen |= seat_bit(seats_first(ranks[i] & ~chosen));
    return chosen;
}

static void take_seats(struct inquiry *inquiry, uint64_t now_ms)
{
    witnesses_seat(&inquiry->witnesses);
    uint64_t chosen = choose_first_asked(inquiry);
    inquiry->witnesses.senders = seat_bit(seats_first(chosen));
    witnesses_call(&inquiry->witnesses, inquiry->plan.asks_all ? all_seats(inquiry) : chosen,
                   now_ms);
    inquiry->n_turns = inquiry->task.engine->n_turns;
    inquiry->seated_ms = now_ms;
    inquiry->latency_ms = CLOCK_NEVER;
    inquiry->next_ms = now_ms + FIRST_ANSWER_MS;
}

static void step(struct task *task, uint64_t now_ms)
{
    struct inquiry *inquiry = OWNER_OF(task, struct inquiry, task);
    bool is_seated = inquiry->witnesses.all != NULL && inquiry->n_turns == task->engine->n_turns;

    if (inquiry->phase == GATHERING && !is_seated)
        take_seats(inquiry, now_ms);
    else if (!is_seated)
        finish(inquiry, APM2_READ_CONFIRMED);
    witnesses_collect(&inquiry->witnesses, now_ms);
    if (inquiry->phase == GATHERING)
        gather(inquiry, now_ms);
    else if (inquiry->phase == LINGERING)
        linger(inquiry, now_ms);
    else if (inquiry->phase == HEARING)
        go_on_hearing(inquiry, now_ms);
    if (inquiry->phase == ENDED)
        return;
    witnesses_send(&inquiry->witnesses, now_ms);
    task_at(task, inquiry->next_ms);
}

/* ---- for the owner ---- */

static struct read_context context_of(const struct inquiry_plan *plan)
{
    json_t *args = plan->args != NULL ? answer_read(plan->args) : NULL;
    const struct read_context context = {
        .rule = read_rule_for(plan->verb),
        .wants_page = plan->digest_args != NULL,
        .form = plan->form,
        .table = plan->table,
        .is_stale = json_is_true(json_object_get(args, "stale")),
        .is_for_bundle = json_object_get(args, "bundle") != NULL,
    };

    json_decref(args);
    return context;
}

static char *copy_or_null(const char *text)
{
    return text != NULL ? mem_strdup(text) : NULL;
}

struct inquiry *inquiry_start(struct task *owner, const struct inquiry_plan *plan)
{
    struct inquiry *inquiry = mem_new(1, sizeof(*inquiry));

    *inquiry = (struct inquiry){.task = {.engine = owner->engine, .step = step},
                                .owner = owner,
                                .plan = *plan,
                                .verb = mem_strdup(plan->verb),
                                .args = copy_or_null(plan->args),
                                .digest_args = copy_or_null(plan->digest_args),
                                .began_ms = clock_boot_ms()};
    inquiry->witnesses = (struct witnesses){.owner = &inquiry->task,
                                            .context = context_of(plan),
                                            .verb = inquiry->verb,
                                            .args = inquiry->args,
                                            .digest_args = inquiry->digest_args};
    task_soon(&inquiry->task);
    return inquiry;
}

void inquiry_free(struct inquiry **inquiry)
{
    struct inquiry *self = *inquiry;
    if (self == NULL)
        return;

    witnesses_release(&self->witnesses);
    task_cancel(&self->task);
    finding_release(&self->finding);
    free(self->first_round);
    free(self->verb);
    free(self->args);
    free(self->digest_args);
    free(self);
    *inquiry = NULL;
}

void inquiry_hurry(struct inquiry *inquiry)
{
    const struct witnesses *witnesses = &inquiry->witnesses;
    bool is_seated = witnesses->all != NULL && inquiry->n_turns == inquiry->task.engine->n_turns;
    struct tally tally;

    if (inquiry->phase == GATHERING && is_seated &&
        !judge(inquiry, witnesses->failing & ~witnesses->reached, clock_boot_ms(), &tally) &&
        inquiry->plan.may_end_unanswered && !inquiry->was_answered)
        finish(inquiry, APM2_READ_NOT_CURRENT);
    if (inquiry->phase == LINGERING || inquiry->phase == HEARING)
        finish(inquiry, APM2_READ_CONFIRMED);
}

enum apm2_read_end inquiry_end(const struct inquiry *inquiry)
{
    return inquiry->end;
}

struct finding *inquiry_finding(struct inquiry *inquiry)
{
    return &inquiry->finding;
}

void inquiry_explain(const struct inquiry *inquiry, struct apm2_error_detail *ret_detail)
{
    const struct witnesses *witnesses = &inquiry->witnesses;

    if (witnesses->put_off.error[0] != 0)
        *ret_detail = witnesses->put_off;
    else if (inquiry->was_split)
        (void)apm2_fail(ret_detail, APM_ERR_UNDECIDED,
                        "the validators that answer contradict each other, and too few agree: can "
                        "this host reach the others?");
    else if (witnesses->ignorant != 0)
        (void)apm2_fail(ret_detail, APM_ERR_PROGRAM_TOO_OLD,
                        "too few validators run a version that can confirm this: upgrade them");
    else if (inquiry->was_answered)
        (void)apm2_fail(ret_detail, APM_ERR_UNDECIDED, TOO_FEW_TEXT);
    else if (witnesses->reached != 0 || witnesses->failing == 0)
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, NO_ANSWER_TEXT);
    else
        requests_explain_unsent(inquiry->task.engine, ret_detail);
}
