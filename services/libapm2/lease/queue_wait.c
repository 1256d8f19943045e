#include "services/libapm2/lease/queue_wait.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* A node that restarts forgets the query, so a grant must last longer than this and a silence. */
constexpr unsigned PARKED_MS = 3000;
/* Between two queries to a node that answers at once. */
constexpr unsigned INTERVAL_MIN_MS = 250;
/* A place lasts ten minutes. */
constexpr unsigned REFRESH_MS = 180000;
constexpr unsigned REFRESH_MIN_MS = 1000;

static struct place_report read_report(const struct request *question)
{
    static const char *const names[] = {
        [PLACE_CALLED] = "called", [PLACE_GRANTED] = "granted", [PLACE_GONE] = "gone"};
    json_t *body = answer_read(question->answer);
    const char *state = json_string_value(json_object_get(body, "state"));
    struct place_report report = {.token = json_u64(body, "token"),
                                  .expires_ms = json_u64(body, "expires_at_ms"),
                                  .latest_ms = question->began_ms + json_u64(body, "left_ms")};

    for (enum place_state i = PLACE_CALLED; state != nullptr && i <= PLACE_GONE; i++)
        if (strcmp(state, names[i]) == 0)
            report.state = i;
    json_decref(body);
    return report;
}

static struct queue_wait *wait_of(struct fanout *fanout)
{
    return OWNER_OF(fanout, struct queue_wait, fanout);
}

static void reset(struct fanout *fanout, uint64_t)
{
    struct queue_wait *wait = wait_of(fanout);

    MUST(wait != nullptr);
    memset(wait->reports, 0, sizeof(wait->reports));
}

static struct fanout_query query(struct fanout *fanout, uint32_t)
{
    const struct queue_plan *plan = &wait_of(fanout)->plan;
    json_t *args = lease_question_args(plan->name);

    (void)json_object_update_new(args, lease_id_payload(plan->name));
    (void)json_object_update_new(args, json_pack("{s:I, s:I}", "height", (json_int_t)plan->height,
                                                 "wait_ms", (json_int_t)PARKED_MS));
    struct fanout_query parked = fanout_query_of("lease_await", args);
    parked.hold_ms = PARKED_MS;
    return parked;
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t)
{
    struct place_report *report = &wait_of(fanout)->reports[peer];

    if ((*reply)->answer != nullptr) {
        *report = read_report(*reply);
        fanout_call(fanout, peer_bit(peer), (*reply)->began_ms + INTERVAL_MIN_MS);
        return FANOUT_HEARD;
    }
    /* The key may not read any more. The refusal of a claim will tell why. */
    if (refusal_in(&(*reply)->receipt.detail).err == APM_ERR_DENIED)
        report->state = PLACE_CALLED;
    return FANOUT_RETRY;
}

struct queue_wait *queue_wait_new(struct task *owner, const struct queue_plan *plan)
{
    static const struct fanout_rules rules = {RETRY_SILENCE_MS, reset, query, hear};
    struct queue_wait *wait = mem_new(1, sizeof(*wait));

    wait->plan = *plan;
    wait->fanout = (struct fanout){.owner = owner, .rules = &rules};
    wait->recovered_epoch = owner->engine->cluster->recovered_epoch;
    wait->claim_ms = plan->is_granted ? 0 : io_now_ms() + REFRESH_MS;
    return wait;
}

void queue_wait_free(struct queue_wait **wait)
{
    if (*wait == nullptr)
        return;
    fanout_release(&(*wait)->fanout);
    request_free(&(*wait)->claim);
    free(*wait);
    *wait = nullptr;
}

static enum queue_news note_grant(struct queue_wait *wait)
{
    wait->plan.is_granted = true;
    wait->claim_ms = 0;
    return wait->plan.claims_grant ? QUEUE_WAITING : QUEUE_GRANTED;
}

/* A block grants at its end, so a grant that comes with a claim's outcome is still provisional. */
static enum queue_news judge_claim(struct queue_wait *wait, uint64_t now_ms)
{
    const struct apm2_receipt *receipt = &wait->claim->receipt;
    bool is_ours = lease_name_is(wait->plan.name, receipt);

    wait->lacks_key = lease_outcome_of(receipt) == OUTCOME_KEY_ROTATED_AWAY;
    wait->claim_ms = now_ms + (wait->lacks_key ? REFRESH_MIN_MS : REFRESH_MS);
    if (wait->lacks_key)
        return QUEUE_WAITING;
    if (!request_had(wait->claim, OUTCOME_APPLIED))
        return request_had(wait->claim, OUTCOME_LEASE_LOST) ? QUEUE_GONE : QUEUE_REFUSED;
    if (wait->plan.is_granted)
        return is_ours ? QUEUE_GRANTED : QUEUE_GONE;
    wait->plan.height = receipt->height;
    return is_ours ? note_grant(wait) : QUEUE_WAITING;
}

static enum queue_news watch_place(struct queue_wait *wait, uint64_t now_ms)
{
    struct fanout *fanout = &wait->fanout;

    fanout_collect(fanout, now_ms);
    wait->report = place_tally(wait->reports, fanout->n_peers, fanout->n_needed);
    if (wait->report.state == PLACE_GRANTED)
        return note_grant(wait);
    if (wait->report.state == PLACE_GONE)
        return QUEUE_GONE;
    if (wait->report.state == PLACE_CALLED)
        wait->claim_ms = min_u64(wait->claim_ms, wait->claimed_ms + REFRESH_MIN_MS);
    fanout_widen(fanout, fanout->failing != 0
                             ? UINT64_MAX
                             : peer_table_usual(engine_peers(fanout->owner->engine)));
    fanout_send(fanout, now_ms);
    return QUEUE_WAITING;
}

/* A recovery may have cut the place, and the height that the queries wait for. A claim tells. */
static void claim_after_recovery(struct queue_wait *wait)
{
    const uint64_t recovered_epoch = wait->fanout.owner->engine->cluster->recovered_epoch;

    if (wait->recovered_epoch != recovered_epoch)
        wait->claim_ms = 0;
    wait->recovered_epoch = recovered_epoch;
}

enum queue_news queue_wait_step(struct queue_wait *wait, uint64_t now_ms)
{
    if (wait->claim != nullptr && !request_is_done(wait->claim))
        return QUEUE_WAITING;
    enum queue_news news = wait->claim != nullptr ? judge_claim(wait, now_ms) : QUEUE_WAITING;
    if (news != QUEUE_WAITING)
        return news;
    request_free(&wait->claim);
    claim_after_recovery(wait);
    if (!wait->plan.is_granted && !wait->lacks_key)
        news = watch_place(wait, now_ms);
    if (news != QUEUE_WAITING)
        return news;
    if (now_ms < wait->claim_ms) {
        task_at(wait->fanout.owner, wait->claim_ms);
        return QUEUE_WAITING;
    }
    fanout_release(&wait->fanout); /* the claim's outcome comes first */
    wait->claimed_ms = now_ms;
    wait->claim = lease_submit_event(wait->fanout.owner, EVENT_LeaseClaimed, wait->plan.name,
                                     lease_id_payload(wait->plan.name));
    return QUEUE_WAITING;
}
