#include "services/libapm2/api/approval_history.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/base/io.h"
#include "services/libapm2/confirm/object_copy.h"
#include "services/libapm2/watch/channel.h"
#include "common/platform/json/party_json.h"

/* The ledger has no limit, but the result is held in memory. */
#define REMOVED_BYTES_MAX (64u * MIB)
#define BYTES_BESIDE_VALUE (2u * KIB)

/* For nullptr, a request without an object. */
static struct past_request unwrap(const json_t *wrapped)
{
    struct past_request request = {.object = nullptr};

    if (wrapped != nullptr)
        memcpy(&request, json_string_value(wrapped), sizeof(request));
    return request;
}

static void put_in(struct approval_history *history, struct past_request request)
{
    json_t *wrapped = json_stringn_nocheck((const char *)&request, sizeof(request));

    MUST(json_object_set_new(history->existing, request.object->name, wrapped) == 0);
}

static struct past_request take_out(struct approval_history *history, struct span name)
{
    const char *id = (const char *)name.data;
    const struct past_request request = unwrap(json_object_getn(history->existing, id, name.size));

    (void)json_object_deln(history->existing, id, name.size);
    return request;
}

/* Several types may have governed a name in turn. A request belongs to the next version that is in
 * force or has retired its type, from the one under which it was last changed. If that one was
 * dropped with all before it, the oldest that is kept stands in for it. */
static bool belongs_to(const struct past_request *request, const struct history_search *search)
{
    const struct policy_version *found = nullptr;

    for (size_t i = 0; i < search->versions->n; i++) {
        const struct policy_version *version = &search->versions->all[i];
        if (policy_version_governs(version, request->object->name) &&
            (version->row.seq < request->changed_seq ||
             (found != nullptr ? !found->row.is_retired : version->row.version > 1)))
            found = version;
    }
    return found == search->version;
}

static void keep_removed(struct approval_history *history, struct past_request *request)
{
    if ((history->n & (history->n - 1)) == 0)
        history->removed = mem_resize(history->removed, (2 * history->n + 1) * sizeof(*request));
    history->removed[history->n++] = *request;
    history->n_bytes += request->object->value_size + BYTES_BESIDE_VALUE;
    *request = (struct past_request){.object = nullptr};
}

static void release_request(struct past_request request)
{
    free(request.object);
    json_decref(request.parties);
}

/* A vote sets one bit. It may also void all others, if the policy has changed. */
static uint64_t new_vote(const struct apm2_object *before, const struct apm2_object *now)
{
    if (before->votes_version != now->votes_version &&
        __builtin_popcountll(now->yes_votes | now->no_votes) == 1)
        return now->yes_votes | now->no_votes;
    return (now->yes_votes & ~before->yes_votes) | (now->no_votes & ~before->no_votes);
}

/* The parties after a change, as a new reference. */
static json_t *follow_parties(const struct past_request *before, const struct apm2_object *now,
                              const struct party *party)
{
    json_t *parties =
        before->parties != nullptr
            ? json_incref(before->parties)
            : json_pack("{s:I, s:[]}", "created", (json_int_t)now->created_revision, "voters");
    json_t *voters = json_object_get(parties, "voters");
    const uint64_t vote = before->object != nullptr ? new_vote(before->object, now) : 0;

    while (json_array_size(voters) < DEFINITION_APPROVERS_MAX)
        (void)json_array_append_new(voters, json_null());
    if (now->revision == now->created_revision)
        (void)json_object_set_new(parties, "author", party_json(party));
    if (__builtin_popcountll(vote) == 1)
        (void)json_array_set_new(voters, (size_t)__builtin_ctzll(vote), party_json(party));
    (void)json_object_set_new(parties, "revision", json_integer((json_int_t)now->revision));
    return parties;
}

static void take_change(struct approval_history *history, const struct history_search *search,
                        const struct stream_item *item, struct object_change change)
{
    const struct wire_stream_objects *record = &item->record;
    struct past_request before = take_out(history, change.fact.name);

    if (before.object != nullptr && change.fact.omits_value) {
        change.fact.value = span_of(before.object->value, before.object->value_size);
        change.fact.omits_value = false;
    }
    if (change.kind == OBJECT_WAS_PUT && change.fact.typed.state.size > 0 &&
        !change.fact.omits_value) {
        struct past_request now = {object_copy(&change.fact), record->position,
                                   .changed_ms = record->time_ms};
        if (before.parties != nullptr || party_is_set(&item->party))
            now.parties = follow_parties(&before, now.object, &item->party);
        put_in(history, now);
    } else if (change.kind != OBJECT_WAS_PUT && before.object != nullptr &&
               belongs_to(&before, search) &&
               after_ms(before.changed_ms, search->age_max_ms) >= io_wall_ms()) {
        before.removed_ms = record->time_ms;
        before.has_lapsed = change.kind == OBJECT_HAS_EXPIRED;
        keep_removed(history, &before);
    }
    release_request(before);
}

static void take_items(struct approval_history *history, const struct history_search *search)
{
    struct stream_item *item = mem_resize(nullptr, sizeof(*item));
    struct taken_item taken;

    while (subscription_take(history->subscription, &taken)) {
        MUST(stream_item_read(STREAM_OBJECTS, span_of(taken.bytes, taken.size), item));
        for (uint32_t i = 0; i < item->changes.n; i++)
            if (item->changes.list[i].fact.revision <= search->revision)
                take_change(history, search, item, item->changes.list[i]);
        taken_item_release(&taken);
    }
    free(item);
}

static struct subscription *subscribe(const struct history_search *search)
{
    const struct schema_row *row = &search->version->row;
    const struct policy_version *first = policy_versions_find(search->versions, search->version, 1);
    struct subscription_plan plan = {.kind = STREAM_OBJECTS,
                                     .is_prefix = search->id == nullptr,
                                     .from = {.epoch = search->owner->engine->cluster->epoch,
                                              .next = first != nullptr ? first->row.seq : 0},
                                     .skips_pruned = true,
                                     .end = UINT64_MAX,
                                     .lag_max_ms = APM2_FOREVER};

    (void)snprintf(plan.space, sizeof(plan.space), "%s", row->space);
    (void)snprintf(plan.name, sizeof(plan.name), "%s",
                   search->id != nullptr ? search->id : row->prefix);
    return subscription_new(search->owner, &plan);
}

bool approval_history_read(struct approval_history *history, const struct history_search *search,
                           struct apm2_error_detail *ret_why)
{
    if (history->is_complete)
        return true;
    /* If pruning has overtaken the search, it begins again with the records that are left. */
    if (history->subscription != nullptr && subscription_has_failed(history->subscription) &&
        refusal_in(&history->subscription->error).err == APM_ERR_PRUNED)
        approval_history_release(history);
    if (history->subscription == nullptr) {
        history->subscription = subscribe(search);
        history->existing = json_object();
    }
    struct subscription *subscription = history->subscription;
    take_items(history, search);
    if (history->n_bytes > REMOVED_BYTES_MAX)
        return apm2_fail(
            ret_why, APM_ERR_TOO_LARGE,
            "a policy has too many removed requests for one list; ask for a shorter time");
    if (subscription_has_failed(subscription))
        return apm2_pass_on(ret_why, &subscription->error);
    if (!subscription->has_begun)
        return false;
    if (subscription_revision(subscription) < search->revision) {
        if (subscription->hurry_revision == 0)
            channel_hurry(subscription, search->revision);
        return false;
    }
    history->is_pruned = subscription->first > subscription->plan.from.next;
    history->is_complete = true;
    subscription_free(&history->subscription);
    return true;
}

void approval_history_release(struct approval_history *history)
{
    subscription_free(&history->subscription);
    for (void *at = json_object_iter(history->existing); at != nullptr;
         at = json_object_iter_next(history->existing, at))
        release_request(unwrap(json_object_iter_value(at)));
    json_decref(history->existing);
    for (size_t i = 0; i < history->n; i++)
        release_request(history->removed[i]);
    free(history->removed);
    *history = (struct approval_history){.n = 0};
}
