/* The query `lease_await`: what has become of a waiter's place. It is parked until the answer is no
 * longer "waiting". It needs no read round, because the waiter names the height that the answer
 * must include, and believes only what f + 1 nodes say. */
#include "services/consensus/reads/answer/answers.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/consensus/query/query.h"

constexpr unsigned WAIT_MAX_MS = 10000;
constexpr unsigned ANSWER_BYTES_MAX = 512;

struct question {
    struct asker asker;
    char space[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1];
    struct hash id;
    uint64_t height;
    uint64_t arrived_ms; /* monotonic */
};

/* Takes the body. */
static void answer(struct reads *reads, const struct question *question, json_t *body,
                   uint64_t height)
{
    struct buf text;

    (void)json_object_set_new(body, "height", json_integer((json_int_t)height));
    buf_init(&text, ANSWER_BYTES_MAX);
    enum apm_err err = admin_body(body, &text);
    reads_answer(reads, &question->asker, err, buf_span(&text));
    buf_release(&text);
}

static json_t *state_json(const char *state)
{
    return json_pack("{s:s}", "state", state);
}

/* The place has left the queue. */
static json_t *grant_json(const struct reads *reads, const struct question *question)
{
    uint64_t now_ms = reads_state_ms(reads);
    uint64_t arrived_ms = now_ms - (clock_mono_ms() - question->arrived_ms);
    struct lease_view lease;

    if (!authority_find_lease(replica_authority(reads->replica), log_text(question->space),
                              log_text(question->resource), &lease) ||
        !hash_eq(&lease.id, &question->id) || lease.over_at_ms <= now_ms) /* READ 6 */
        return state_json("gone");
    uint64_t left_ms = lease.expires_at_ms > arrived_ms ? lease.expires_at_ms - arrived_ms : 0;
    return json_pack("{s:s, s:I, s:I, s:I}", "state", "granted", "token", (json_int_t)lease.token,
                     "expires_at_ms", (json_int_t)lease.expires_at_ms, "left_ms",
                     (json_int_t)left_ms);
}

/* Answers if there is news, and returns SLOT_NONE. Otherwise returns the place that still waits. */
static uint32_t answer_news(struct reads *reads, const struct question *question)
{
    const struct queue_name name = {log_text(question->space), log_text(question->resource)};
    struct place_view place;

    if (authority_reads_by_prefix(replica_authority(reads->replica), name.space) &&
        !reads_permit(reads, &question->asker, name.space,
                      &(struct read_item){SUBJECT_LEASE, .name = name.resource}))
        return SLOT_NONE;
    bool waits =
        authority_find_place(replica_authority(reads->replica), &name, &question->id, &place);

    if (waits && !place.is_called)
        return place.slot;
    answer(reads, question, waits ? state_json("called") : grant_json(reads, question),
           replica_height(reads->replica));
    return SLOT_NONE;
}

static void forget(struct reads *reads, uint32_t slot)
{
    free(parked_question(reads->parked, slot));
    parked_remove(reads->parked, slot);
}

/* `place` is SLOT_NONE while the question's height is not reached. */
static void park(struct reads *reads, const struct question *question, uint64_t wait_ms,
                 uint32_t place)
{
    struct question *kept = mem_new(1, sizeof(*kept));
    const struct parking parking = {
        .question = kept,
        .actor = question->asker.actor,
        .group = authority_branch_of(replica_authority(reads->replica), &question->asker.actor),
        .until_ms = question->arrived_ms + (wait_ms < WAIT_MAX_MS ? wait_ms : WAIT_MAX_MS),
        .height = question->height,
    };

    *kept = *question;
    uint32_t slot = parked_add(reads->parked, &parking);
    if (slot == SLOT_NONE) {
        free(kept);
        reads_refuse(reads, &question->asker, APM_ERR_BUSY,
                     "too many questions of this actor are waiting", "ask again in a few seconds");
    } else if (place != SLOT_NONE) {
        parked_watch(reads->parked, slot, place);
    }
}

void lease_await_ask(struct reads *reads, const struct asker *asker, struct query_args *args)
{
    struct question question = {.asker = *asker,
                                .space = NAMESPACE_KERNEL,
                                .height = query_u64(args, "height", 0),
                                .arrived_ms = clock_mono_ms()};
    uint32_t place = SLOT_NONE;

    (void)query_text(args, "namespace", question.space);
    if (!query_resource(args, question.resource) || !query_hash(args, "lease_id", &question.id) ||
        question.height == 0) {
        reads_refuse(reads, asker, APM_ERR_BAD_INPUT,
                     "resource, lease_id (64 hex digits) and height (of the block that gave the "
                     "place) must all be given",
                     nullptr);
        return;
    }
    if (replica_height(reads->replica) >= question.height) {
        place = answer_news(reads, &question);
        if (place == SLOT_NONE)
            return;
    }
    park(reads, &question, query_u64(args, "wait_ms", 0), place);
}

void lease_await_on_block(struct reads *reads)
{
    uint64_t height = replica_height(reads->replica);
    const uint32_t *changed;
    uint32_t slot, n = authority_changed_places(replica_authority(reads->replica), &changed);

    for (uint32_t i = 0; i < n; i++)
        parked_wake(reads->parked, changed[i]);
    while ((slot = parked_find_ready(reads->parked, height)) != SLOT_NONE) {
        uint32_t place = answer_news(reads, parked_question(reads->parked, slot));
        if (place != SLOT_NONE)
            parked_watch(reads->parked, slot, place);
        else
            forget(reads, slot);
    }
}

void lease_await_turn(struct reads *reads, uint64_t now_ms)
{
    uint32_t slot;

    while ((slot = parked_find_late(reads->parked, now_ms)) != SLOT_NONE) {
        answer(reads, parked_question(reads->parked, slot), state_json("waiting"),
               reads->driver->view.executed_height);
        forget(reads, slot);
    }
}

void lease_await_stop(struct reads *reads)
{
    uint32_t slot;

    while (reads->parked != nullptr &&
           (slot = parked_find_late(reads->parked, UINT64_MAX)) != SLOT_NONE)
        forget(reads, slot);
    parked_destroy(&reads->parked);
}
