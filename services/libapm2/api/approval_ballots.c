#include "services/libapm2/api/approval_ballots.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/event/outcome.h"
#include "common/pure/schema/value.h"
#include "common/pure/step/step.h"
#include "services/libapm2/base/io.h"
#include "services/libapm2/watch/channel.h"
#include "common/pure/stream/stream_party.h"
#include "common/platform/json/party_json.h"

constexpr unsigned READ_MS = 4000;

static void take_vote(struct approval_ballots *ballots, const struct key *signer,
                      const struct party *party, struct span payload)
{
    struct step_envelope envelope;

    if (step_envelope_decode(payload, &envelope).verdict != PAYLOAD_OK ||
        envelope.vote == STEP_VOTE_NONE)
        return;
    const struct span reason = value_member(step_data(&envelope), "reason");
    json_t *key = json_of_hex(signer->b, sizeof(signer->b));
    json_t *ballot = json_pack(
        "{s:o, s:o*, s:s, s:o*}", "key", key, "party", party_json(party), "vote",
        step_vote_name(envelope.vote), "reason",
        reason.size > 0 && value_kind(reason) == READER_STR ? json_of_value(reason) : nullptr);
    (void)json_object_set(ballots->all, json_string_value(key), ballot);
    (void)json_object_set_new(ballots->all, "last", ballot);
    ballots->unseated = ballot;
}

/* A single vote is the new one, also if a change of the policy has just voided the earlier ones. */
static uint64_t added_bits(uint64_t before, uint64_t after)
{
    return __builtin_popcountll(after) == 1 ? after : after & ~before;
}

static void seat_ballot(struct approval_ballots *ballots,
                        const struct payload_ObjectStepped *result)
{
    const char *vote = json_string_value(json_object_get(ballots->unseated, "vote"));
    uint64_t bits = ballots->yes & ~result->yes;

    if (strcmp(vote, "yes") == 0)
        bits = added_bits(ballots->yes, result->yes);
    else if (strcmp(vote, "no") == 0)
        bits = added_bits(ballots->no, result->no);
    if (__builtin_popcountll(bits) != 1)
        return;
    json_t **place = &ballots->of_seat[__builtin_ctzll(bits)];
    json_decref(*place);
    *place = json_incref(ballots->unseated);
    (void)json_object_set_new(*place, "version", json_integer((json_int_t)result->votes_version));
}

static void take_record(struct approval_ballots *ballots, struct span bytes,
                        const struct apm2_object *request, uint64_t offset)
{
    struct wire_stream_record record;
    union event_payload payload;
    struct wire_event event;
    struct party party;

    if (wire_decode_as(WIRE_stream_record, stream_party_split(bytes, &party), &record) != WIRE_OK ||
        record.code != OUTCOME_APPLIED ||
        wire_decode_as(WIRE_event, record.event, &event) != WIRE_OK)
        return;
    const enum event_type type = event_type_of(event.type);
    if (type != EVENT_ObjectStepped && type != EVENT_ObjectLapsed) {
        if (offset + record.position + 1 == request->created_revision)
            (void)json_object_set_new(ballots->all, "requester", party_json(&party));
        if (offset + record.position < request->revision)
            take_vote(ballots, &record.actor, &party, event.payload);
    } else if (event_payload_decode(type, event.payload, &payload).verdict == PAYLOAD_OK) {
        /* A record omits a high number, which the request has. */
        if (payload.ObjectStepped.votes_version == 0)
            payload.ObjectStepped.votes_version = request->votes_version;
        if (ballots->unseated != nullptr)
            seat_ballot(ballots, &payload.ObjectStepped);
        ballots->unseated = nullptr;
        ballots->yes = payload.ObjectStepped.yes;
        ballots->no = payload.ObjectStepped.no;
    }
}

static struct subscription *subscribe(struct task *owner, const char *space,
                                      const struct apm2_object *request)
{
    struct subscription_plan plan = {
        .kind = STREAM_RECORDS,
        .from = {.epoch = owner->engine->cluster->epoch, .next = request->created_revision - 1},
        .start = START_AT_TOKEN,
        .skips_pruned = true,
        .end = UINT64_MAX,
        .lag_max_ms = APM2_FOREVER};

    (void)snprintf(plan.space, sizeof(plan.space), "%s", space);
    (void)snprintf(plan.name, sizeof(plan.name), "%s", request->name);
    return subscription_new(owner, &plan);
}

bool approval_ballots_read(struct approval_ballots *ballots, struct task *owner, const char *space,
                           const struct apm2_object *request, uint64_t deadline_ms)
{
    const uint64_t now_ms = io_now_ms();
    struct taken_item item;

    if (ballots->all == nullptr) {
        ballots->all = json_object();
        ballots->subscription = subscribe(owner, space, request);
        ballots->until_ms = now_ms + min_u64(READ_MS + engine_allowance_ms(owner->engine),
                                             (max_u64(deadline_ms, now_ms) - now_ms) / 2);
    }
    struct subscription *subscription = ballots->subscription;
    if (subscription == nullptr)
        return true;
    while (subscription_take(subscription, &item)) {
        if (item.cursor.offset + item.cursor.next == request->created_revision)
            ballots->has_first = true;
        take_record(ballots, span_of(item.bytes, item.size), request, item.cursor.offset);
        taken_item_release(&item);
    }
    const bool is_complete = subscription->has_begun &&
                             subscription_revision(subscription) >= request->revision &&
                             ballots->unseated == nullptr;
    if (!is_complete && !subscription_has_failed(subscription) && now_ms < ballots->until_ms) {
        if (subscription->has_begun && subscription->hurry_revision == 0)
            channel_hurry(subscription, request->revision);
        task_at(owner, ballots->until_ms);
        return false;
    }
    if (!is_complete || !ballots->has_first)
        (void)json_object_set_new(ballots->all, "missing", json_true());
    subscription_free(&ballots->subscription);
    return true;
}

void approval_ballots_release(struct approval_ballots *ballots)
{
    subscription_free(&ballots->subscription);
    json_decref(ballots->all);
    for (size_t i = 0; i < N_ELEMENTS(ballots->of_seat); i++)
        json_decref(ballots->of_seat[i]);
    *ballots = (struct approval_ballots){.all = nullptr};
}
