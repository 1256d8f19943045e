#include "services/libapm2/witnesses.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

/* A node that restarts forgets the question. One that reaches no quorum says so after 2 s. */
#define LOST_MS 2500u
#define LOST_MAX_MS 10000u
#define CONNECT_PAUSE_MS 2u
#define CONNECT_PAUSE_MAX_MS 400u
#define BUSY_PAUSE_MS 20u
#define BUSY_PAUSE_MAX_MS 1000u

void witnesses_release(struct witnesses *witnesses)
{
    witnesses_forget(witnesses);
    free(witnesses->all);
    free(witnesses->testimonies);
    witnesses->all = NULL;
    witnesses->testimonies = NULL;
    witnesses->shape.n_seats = 0;
}

void witnesses_seat(struct witnesses *witnesses)
{
    witnesses_release(witnesses);
    witnesses->shape = panel_shape(witnesses->owner->engine->panel);
    witnesses->all = mem_new(witnesses->shape.n_seats, sizeof(*witnesses->all));
    witnesses->testimonies = mem_new(witnesses->shape.n_seats, sizeof(*witnesses->testimonies));
    witnesses->called = witnesses->reached = witnesses->ignorant = 0;
    witnesses->failing = witnesses->not_current = 0;
    witnesses_forget(witnesses);
}

void witnesses_forget(struct witnesses *witnesses)
{
    for (uint32_t i = 0; i < witnesses->shape.n_seats; i++) {
        request_free(&witnesses->all[i].question);
        request_free(&witnesses->all[i].said);
        witnesses->all[i] = (struct witness){.ask_ms = CLOCK_NEVER};
        witnesses->testimonies[i] = (struct testimony){.is_told = false};
    }
}

void witnesses_call(struct witnesses *witnesses, uint64_t seats, uint64_t now_ms)
{
    for (uint32_t i = 0; i < witnesses->shape.n_seats; i++) {
        struct witness *witness = &witnesses->all[i];
        if ((seats & seat_bit(i)) == 0)
            continue;
        witnesses->called |= seat_bit(i);
        if (witness->question == NULL && witness->ask_ms == CLOCK_NEVER)
            witness->ask_ms = now_ms;
    }
}

/* A slow node gets more time for each repetition, or it might never finish. */
static uint64_t lost_ms(const struct witness *witness)
{
    return witness->question->began_ms + retry_pause_ms(LOST_MS, witness->n_failures, LOST_MAX_MS);
}

void witnesses_send(struct witnesses *witnesses, uint64_t now_ms)
{
    for (uint32_t i = 0; i < witnesses->shape.n_seats; i++) {
        struct witness *witness = &witnesses->all[i];
        if (now_ms >= witness->ask_ms) {
            bool sends_all =
                witnesses->digest_args == NULL || (witnesses->senders & seat_bit(i)) != 0;
            witness->question = request_question(
                witnesses->owner, witnesses->verb,
                sends_all ? witnesses->args : witnesses->digest_args, REQUEST_ONCE);
            witness->question->seat = i;
            witness->ask_ms = CLOCK_NEVER;
        }
        task_at(witnesses->owner, witness->question != NULL ? lost_ms(witness) : witness->ask_ms);
    }
}

static struct statement statement_of(const struct request *said)
{
    if (said->answer == NULL)
        return (struct statement){said->receipt.detail.error, said->refusal, {NULL, 0}};
    return (struct statement){apm_err_name(APM_OK), said->answer,
                              span_of(said->page, said->page_size)};
}

static void try_again(struct witnesses *witnesses, uint32_t seat, uint64_t at_ms)
{
    struct witness *witness = &witnesses->all[seat];

    witnesses->failing |= seat_bit(seat);
    witness->ask_ms = at_ms;
    witness->n_failures++;
    request_free(&witness->question);
}

static void hear(struct witnesses *witnesses, uint32_t seat, uint64_t now_ms)
{
    struct witness *witness = &witnesses->all[seat];
    const struct statement statement = statement_of(witness->question);

    witnesses->not_current &= ~seat_bit(seat);
    if (error_is_passing(statement.error)) {
        witnesses->put_off = witness->question->receipt.detail;
        if (strcmp(statement.error, apm_err_name(APM_ERR_NOT_CURRENT)) == 0)
            witnesses->not_current |= seat_bit(seat);
        try_again(witnesses, seat,
                  now_ms + retry_pause_ms(BUSY_PAUSE_MS, witness->n_failures, BUSY_PAUSE_MAX_MS));
    } else if (statement_is_ignorant(&statement)) {
        witnesses->ignorant |= seat_bit(seat);
        try_again(witnesses, seat, CLOCK_NEVER);
    } else {
        witnesses->failing &= ~seat_bit(seat);
        request_free(&witness->said);
        *witness = (struct witness){.said = witness->question, .ask_ms = CLOCK_NEVER};
    }
}

void witnesses_collect(struct witnesses *witnesses, uint64_t now_ms)
{
    for (uint32_t i = 0; i < witnesses->shape.n_seats; i++) {
        const struct witness *witness = &witnesses->all[i];
        if (request_was_sent(witness->question))
            witnesses->reached |= seat_bit(i);
        if (witness->question == NULL)
            continue;
        if (!request_is_done(witness->question)) {
            if (now_ms >= lost_ms(witness))
                try_again(witnesses, i, now_ms);
        } else if (witness->question->receipt.fate == APM2_FATE_OPEN) {
            try_again(witnesses, i,
                      now_ms + retry_pause_ms(CONNECT_PAUSE_MS, witness->n_failures,
                                              CONNECT_PAUSE_MAX_MS));
        } else {
            hear(witnesses, i, now_ms);
        }
    }
}

uint64_t witnesses_told(const struct witnesses *witnesses)
{
    uint64_t seats = 0;

    for (uint32_t i = 0; i < witnesses->shape.n_seats; i++)
        if (witnesses->all[i].said != NULL)
            seats |= seat_bit(i);
    return seats;
}

bool witnesses_say_alike(const struct witnesses *witnesses, uint64_t seats)
{
    const char *first = witnesses->all[seats_first(seats)].said->answer;

    for (; seats != 0; seats &= seats - 1) {
        const char *answer = witnesses->all[seats_first(seats)].said->answer;
        if (first == NULL || answer == NULL || strcmp(answer, first) != 0)
            return false;
    }
    return !witnesses->context.wants_page;
}

struct tally witnesses_examine(struct witnesses *witnesses)
{
    witnesses->context.wall_ms = clock_wall_ms();
    for (uint32_t i = 0; i < witnesses->shape.n_seats; i++) {
        struct witness *witness = &witnesses->all[i];
        if (witness->said == NULL || witness->is_examined)
            continue;
        const struct statement statement = statement_of(witness->said);
        witnesses->testimonies[i] = testimony_of(&witnesses->context, &statement);
        witness->is_examined = true;
    }
    return (struct tally){.testimonies = witnesses->testimonies,
                          .n_seats = witnesses->shape.n_seats,
                          .n_needed = witnesses->shape.n_needed};
}

struct finding witnesses_finding(const struct witnesses *witnesses, uint64_t seats,
                                 uint32_t n_needed)
{
    struct agreeing agreeing = {.n_needed = n_needed};

    for (; seats != 0; seats &= seats - 1) {
        agreeing.statements[agreeing.n] = statement_of(witnesses->all[seats_first(seats)].said);
        agreeing.testimonies[agreeing.n++] = &witnesses->testimonies[seats_first(seats)];
    }
    return finding_of(&witnesses->context, &agreeing);
}
