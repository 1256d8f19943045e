#include "services/libapm2/place_watch.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/opinion.h"

/* A node that restarts forgets the question, so a grant must last longer than this and a silence.
 */
#define PARKED_MS 3000u
#define OVERDUE_MS (PARKED_MS + RETRY_SILENCE_MS)
/* Between two questions to a node that answers at once. */
#define INTERVAL_MIN_MS 250u
#define PAUSE_MIN_MS 10u
#define PAUSE_MAX_MS 1000u
#define FAILURES_UNTIL_ALL 4u

struct witness {
    struct request *question;
    uint64_t ask_ms;
    uint32_t n_failures;
};

struct place_watch {
    struct task *owner;
    const struct lease_name *name;
    uint64_t height;
    uint64_t n_turns; /* of the engine: with each, other validators have the seats */
    bool asks_all;
    struct witness witnesses[VALIDATORS_MAX];
    struct place_report reports[VALIDATORS_MAX];
};

struct place_watch *place_watch_new(struct task *owner, const struct lease_name *name,
                                    uint64_t height)
{
    struct place_watch *watch = mem_new(1, sizeof(*watch));

    watch->owner = owner;
    watch->name = name;
    watch->height = height;
    watch->n_turns = owner->engine->n_turns;
    return watch;
}

static void forget_all(struct place_watch *watch)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        request_free(&watch->witnesses[i].question);
    memset(watch->witnesses, 0, sizeof(watch->witnesses));
    memset(watch->reports, 0, sizeof(watch->reports));
}

void place_watch_free(struct place_watch **watch)
{
    if (*watch != NULL)
        forget_all(*watch);
    free(*watch);
    *watch = NULL;
}

static uint64_t number_in(const json_t *body, const char *name)
{
    json_int_t number = json_integer_value(json_object_get(body, name));

    return number > 0 ? (uint64_t)number : 0;
}

static struct place_report read_report(const struct request *question)
{
    static const char *const names[] = {
        [PLACE_CALLED] = "called", [PLACE_GRANTED] = "granted", [PLACE_GONE] = "gone"};
    json_t *body = answer_read(question->answer);
    const char *state = json_string_value(json_object_get(body, "state"));
    struct place_report report = {.token = number_in(body, "token"),
                                  .expires_ms = number_in(body, "expires_at_ms"),
                                  .latest_ms = question->began_ms + number_in(body, "left_ms")};

    for (enum place_state i = PLACE_CALLED; state != NULL && i <= PLACE_GONE; i++)
        if (strcmp(state, names[i]) == 0)
            report.state = i;
    json_decref(body);
    return report;
}

static void hear(struct place_watch *watch, uint32_t seat, uint64_t now_ms)
{
    struct witness *witness = &watch->witnesses[seat];
    const struct request *question = witness->question;

    if (question->answer != NULL) {
        watch->reports[seat] = read_report(question);
        witness->ask_ms = question->began_ms + INTERVAL_MIN_MS;
        witness->n_failures = 0;
    } else {
        /* The key may not read any more. The refusal of a claim will tell why. */
        if (strcmp(question->receipt.detail.error, apm_err_name(APM_ERR_DENIED)) == 0)
            watch->reports[seat].state = PLACE_CALLED;
        witness->ask_ms =
            now_ms + retry_pause_ms(PAUSE_MIN_MS, witness->n_failures++, PAUSE_MAX_MS);
        watch->asks_all |= witness->n_failures >= FAILURES_UNTIL_ALL || !request_is_done(question);
    }
    request_free(&witness->question);
}

static void ask(struct place_watch *watch, uint32_t seat)
{
    json_t *args = lease_question_args(watch->name);

    (void)json_object_update_new(args, lease_id_payload(watch->name));
    (void)json_object_update_new(args, json_pack("{s:I, s:I}", "height", (json_int_t)watch->height,
                                                 "wait_ms", (json_int_t)PARKED_MS));
    struct request *question =
        request_question_json(watch->owner, "lease_await", args, REQUEST_ONCE);
    question->seat = seat;
    watch->witnesses[seat].question = question;
}

struct place_report place_watch_step(struct place_watch *watch, uint64_t now_ms)
{
    const struct engine *engine = watch->owner->engine;
    const struct panel_shape shape = panel_shape(engine->panel);

    if (watch->n_turns != engine->n_turns)
        forget_all(watch);
    watch->n_turns = engine->n_turns;
    for (uint32_t i = 0; i < (watch->asks_all ? shape.n_seats : shape.n_first_asked); i++) {
        const struct witness *witness = &watch->witnesses[i];
        if (request_is_done(witness->question) ||
            (witness->question != NULL && now_ms >= witness->question->began_ms + OVERDUE_MS))
            hear(watch, i, now_ms);
        if (witness->question == NULL && now_ms >= witness->ask_ms)
            ask(watch, i);
        task_at(watch->owner, witness->question != NULL ? witness->question->began_ms + OVERDUE_MS
                                                        : witness->ask_ms);
    }
    return place_tally(watch->reports, shape.n_seats, shape.n_needed);
}
