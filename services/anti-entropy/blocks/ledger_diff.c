#include "services/anti-entropy/blocks/ledger_diff.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/event_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"

/* `pruned` answers requests for blocks, too. Those of block_fetcher.c count from 1, and those of
 * ledger_copy.c from above this. */
constexpr uint64_t FIRST_REQUEST = UINT64_C(1) << 61;

/* ---- the answer ---- */

static void finish(struct ledger_differ *differ, enum apm_err err, json_t *body)
{
    struct ledger_diff *diff = &differ->diff;
    const uint64_t ticket = diff->ticket;
    struct buf text;

    free(diff->theirs);
    json_decref(diff->own_record);
    json_decref(diff->their_record);
    *diff = (struct ledger_diff){.request = diff->request};
    buf_init(&text, JSON_BYTES_MAX);
    if (admin_body(body, &text) != APM_OK)
        err = APM_ERR_TOO_LARGE;
    admin_answer(differ->env->admin, ticket, err, buf_span(&text));
    buf_release(&text);
}

static void fail(struct ledger_differ *differ, enum apm_err err, const char *message)
{
    if (differ->diff.is_active)
        finish(differ, err, json_pack("{s:s}", "message", message));
}

static void finish_unreachable(struct ledger_differ *differ, const char *why)
{
    const char *peer = feed_roster_name_of(differ->roster, differ->diff.peer);

    finish(differ, APM_OK,
           json_pack("{s:s, s:s, s:s}", "result", "unreachable", "peer", peer, "why", why));
}

static const char *result_of(const struct ledger_compare *compare)
{
    if (compare->theirs.fault == COMPARE_OTHER_CLUSTER)
        return "incompatible";
    if (!compare->is_equal)
        return "different";
    if (compare->own.fault != COMPARE_NONE)
        return "damaged";
    if (compare->theirs.top == compare->own.top)
        return "equal";
    return compare->theirs.top < compare->own.top ? "behind" : "ahead";
}

static json_t *side_json(const struct ledger_differ *differ, uint32_t node,
                         const struct compare_side *side, json_t *record)
{
    return json_pack(
        "{s:s, s:I, s:I, s:s, s:b, s:O?}", "node", feed_roster_name_of(differ->roster, node),
        "height", (json_int_t)side->top, "records", (json_int_t)side->n_records, "fault",
        compare_fault_text(side->fault), "is_proven", side->is_proven, "record", record);
}

static void finish_compared(struct ledger_differ *differ)
{
    const struct ledger_diff *diff = &differ->diff;
    const struct ledger_compare *compare = &diff->compare;
    json_t *body =
        json_pack("{s:s, s:s, s:I, s:o, s:o, s:I, s:I, s:I}", "result", result_of(compare),
                  "namespace", diff->space, "height", (json_int_t)compare->height, "own",
                  side_json(differ, differ->roster->self, &compare->own, diff->own_record), "peer",
                  side_json(differ, diff->peer, &compare->theirs, diff->their_record), "exchanges",
                  (json_int_t)diff->n_exchanges, "bytes", (json_int_t)diff->n_bytes, "took_ms",
                  (json_int_t)(clock_mono_ms() - diff->started_ms));

    if (!compare->is_equal) {
        json_object_set_new(body, "first_height", json_integer((json_int_t)compare->high));
        json_object_set_new(body, "first_seq", json_integer((json_int_t)compare->seq));
        json_object_set_new(body, "is_placed", json_boolean(!compare->is_unplaced));
        json_object_set_new(body, "is_forked", json_boolean(compare->is_forked));
        LOG_WARN("ledgers_differ", F_STR("peer", feed_roster_name_of(differ->roster, diff->peer)),
                 F_STR("namespace", diff->space), F_U64("height", compare->high),
                 F_U64("seq", compare->seq),
                 F_STR("peer_fault", compare_fault_text(compare->theirs.fault)),
                 F_STR("own_fault", compare_fault_text(compare->own.fault)));
    }
    finish(differ, APM_OK, body);
}

/* ---- questions ---- */

static bool is_about_records(const struct ledger_diff *diff)
{
    return diff->compare.stage == COMPARE_RECORDS || diff->compare.stage == COMPARE_ENTRY;
}

static void expect(struct ledger_diff *diff, uint32_t from)
{
    diff->asked = from;
    diff->request++;
    diff->deadline_ms = clock_mono_ms() + LEDGER_DIFF_ANSWER_MS;
}

static void ask_peer(struct ledger_differ *differ)
{
    struct ledger_diff *diff = &differ->diff;
    struct wire_ledger_query heads = ledger_compare_heads(&diff->compare);
    struct wire_records_query records = ledger_compare_records(&diff->compare);
    const enum wire_id id = is_about_records(diff) ? WIRE_records_query : WIRE_ledger_query;

    expect(diff, diff->peer);
    heads.request = records.request = diff->request;
    const void *message = id == WIRE_ledger_query ? (const void *)&heads : (const void *)&records;
    diff->n_exchanges++;
    diff->n_bytes += data_peers_encode(differ->peers, id, message).size;
    if (!data_peers_send(differ->peers, diff->peer, id, message))
        finish_unreachable(differ, "there is no connection to it");
}

/* The same question, at the height that the peer named if that is lower. */
static void ask_self(struct ledger_differ *differ, uint64_t height)
{
    struct ledger_diff *diff = &differ->diff;
    struct wire_ledger_query heads = ledger_compare_heads(&diff->compare);
    struct wire_records_query records = ledger_compare_records(&diff->compare);

    expect(diff, differ->roster->self);
    heads.request = records.request = diff->request;
    if (height >= heads.low && height < heads.high)
        heads.high = height;
    if (is_about_records(diff))
        ledger_serve_on_records_query(differ->server, differ->roster->self, &records);
    else
        ledger_serve_on_ledger_query(differ->server, differ->roster->self, &heads);
}

/* ---- answers ---- */

static bool is_awaited(const struct ledger_diff *diff, uint32_t from, uint64_t request)
{
    return diff->is_active && diff->asked == from && diff->request == request;
}

static void keep(struct ledger_diff *diff, enum wire_id id, const void *message)
{
    size_t max = wire_encoded_max(id, message);

    free(diff->theirs);
    diff->theirs = mem_new(1, max);
    diff->theirs_size = wire_encode(id, message, diff->theirs, max);
    diff->n_bytes += diff->theirs_size;
}

/* ---- this node's own blocks ---- */

struct bodies_question {
    struct ledger_differ *differ;
    uint64_t request;
};

static bool is_stored(const struct ledger_view_bodies *bodies)
{
    struct wire_proposal proposal;

    if (bodies->missing != 0 ||
        wire_decode_as(WIRE_proposal, bodies->proposal, &proposal) != WIRE_OK)
        return false;
    const struct hash id = hash_bytes(proposal.header);
    return hash_eq(&id, &bodies->block);
}

static void on_bodies(void *context, enum apm_err err, const struct ledger_view_bodies *bodies)
{
    const struct bodies_question question = *(struct bodies_question *)context;
    struct ledger_diff *diff = &question.differ->diff;

    free(context);
    if (!is_awaited(diff, question.differ->roster->self, question.request))
        return;
    if (err != APM_OK) {
        fail(question.differ, err, "this node's database does not answer");
        return;
    }
    if (diff->compare.height > bodies->floor && !is_stored(bodies))
        diff->compare.own.fault = COMPARE_NO_BLOCKS;
    finish_compared(question.differ);
}

/* Equal heads say what was executed here once. The blocks may be gone since. */
static void look_for_blocks(struct ledger_differ *differ)
{
    struct bodies_question *question = mem_new(1, sizeof(*question));
    const struct store_ledger_reader reader = {.context = question, .bodies = on_bodies};

    expect(&differ->diff, differ->roster->self);
    *question = (struct bodies_question){differ, differ->diff.request};
    enum apm_err err = feed_store_read_bodies(differ->store, differ->diff.compare.height, &reader);
    if (err != APM_OK) {
        free(question);
        fail(differ, err, "this node's database does not answer");
    }
}

static void go_on(struct ledger_differ *differ)
{
    const struct ledger_compare *compare = &differ->diff.compare;

    if (compare->stage != COMPARE_DONE)
        ask_peer(differ);
    else if (compare->is_equal && compare->height > 0)
        look_for_blocks(differ);
    else
        finish_compared(differ);
}

bool ledger_diff_take_floor(struct ledger_differ *differ, uint32_t from,
                            const struct wire_pruned *pruned)
{
    struct ledger_diff *diff = &differ->diff;
    char text[2 * ID_BYTES_MAX + 160];

    if (!is_awaited(diff, from, pruned->request))
        return false;
    ledger_compare_take_floor(&diff->compare, pruned->floor);
    if (!diff->compare.is_disjoint) {
        go_on(differ);
        return true;
    }
    (void)snprintf(text, sizeof(text),
                   "nothing can be compared: %s has pruned the blocks up to %llu, and %s has no "
                   "later one. Try again when it has caught up",
                   feed_roster_name_of(differ->roster, from), (unsigned long long)pruned->floor,
                   feed_roster_name_of(differ->roster,
                                       from == diff->peer ? differ->roster->self : diff->peer));
    fail(differ, APM_ERR_PRUNED, text);
    return true;
}

void ledger_diff_on_ledger_heads(struct ledger_differ *differ, uint32_t from,
                                 const struct wire_ledger_heads *message)
{
    struct ledger_diff *diff = &differ->diff;
    struct wire_ledger_heads theirs;

    if (!is_awaited(diff, from, message->request) || (diff->is_started && is_about_records(diff)))
        return;
    if (from == diff->peer) {
        keep(diff, WIRE_ledger_heads, message);
        ask_self(differ, message->high);
        return;
    }
    if (diff->is_started) {
        MUST(wire_decode_as(WIRE_ledger_heads, span_of(diff->theirs, diff->theirs_size), &theirs) ==
             WIRE_OK);
        ledger_compare_take_heads(&diff->compare, message, &theirs);
    } else {
        diff->is_started = true;
        ledger_compare_start(&diff->compare, span_of(diff->space, strlen(diff->space)),
                             &differ->roster->members.members.set, message->top);
    }
    go_on(differ);
}

static json_t *record_json(const struct compare_side *side, struct span bytes)
{
    struct wire_ledger_entry entry;
    struct span event;

    if (!side->is_shown || wire_decode_as(WIRE_ledger_entry, bytes, &entry) != WIRE_OK ||
        !ledger_entry_event(&entry, &event))
        return nullptr;
    json_t *json = event_json_of(event);
    if (json == nullptr)
        json = json_object();
    json_object_set_new(json, "outcome", json_string(outcome_name((uint8_t)entry.code)));
    return json;
}

void ledger_diff_on_block_records(struct ledger_differ *differ, uint32_t from,
                                  const struct wire_block_records *message)
{
    struct ledger_diff *diff = &differ->diff;
    struct wire_block_records theirs;

    if (!is_awaited(diff, from, message->request) || !diff->is_started || !is_about_records(diff))
        return;
    if (from == diff->peer) {
        keep(diff, WIRE_block_records, message);
        ask_self(differ, 0);
        return;
    }
    const bool is_content = diff->compare.stage == COMPARE_ENTRY;
    MUST(wire_decode_as(WIRE_block_records, span_of(diff->theirs, diff->theirs_size), &theirs) ==
         WIRE_OK);
    ledger_compare_take_records(&diff->compare, message, &theirs);
    if (is_content) {
        diff->own_record = record_json(&diff->compare.own, message->entry);
        diff->their_record = record_json(&diff->compare.theirs, theirs.entry);
    }
    go_on(differ);
}

static void on_own_answer(void *context, enum wire_id id, const void *message)
{
    struct ledger_differ *differ = context;

    if (id == WIRE_ledger_heads)
        ledger_diff_on_ledger_heads(differ, differ->roster->self, message);
    else if (id == WIRE_block_records)
        ledger_diff_on_block_records(differ, differ->roster->self, message);
    else
        (void)ledger_diff_take_floor(differ, differ->roster->self, message);
}

static void on_own_failure(void *differ, enum apm_err err)
{
    fail(differ, err, "this node's database does not answer");
}

struct ledger_asker ledger_diff_asker(struct ledger_differ *differ)
{
    return (struct ledger_asker){differ, on_own_answer, on_own_failure};
}

/* ---- begin, and time ---- */

static enum apm_err refuse(const char *why, enum apm_err err, const char **ret_why)
{
    *ret_why = why;
    return err;
}

static enum apm_err check(const struct ledger_differ *differ, const struct ledger_diff *wanted,
                          const char **ret_why)
{
    if (!feed_store_is_loaded(differ->store))
        return refuse("this node's database does not answer", APM_ERR_DB_UNREACHABLE, ret_why);
    if (differ->diff.is_active)
        return refuse("another comparison is under way: try again shortly", APM_ERR_BUSY, ret_why);
    if (wanted->peer == differ->roster->members.members.n)
        return refuse("the peer is no validator", APM_ERR_BAD_INPUT, ret_why);
    if (wanted->peer == differ->roster->self)
        return refuse("that is this node itself: name another", APM_ERR_BAD_INPUT, ret_why);
    if (ledger_find(differ->roster->ledgers, log_text(wanted->space)) == nullptr)
        return refuse("there is no such namespace", APM_ERR_BAD_INPUT, ret_why);
    return APM_OK;
}

static enum apm_err read_wanted(const struct ledger_differ *differ, struct span args,
                                struct ledger_diff *wanted, const char **ret_why)
{
    char peer[ID_BYTES_MAX + 1];
    json_t *json = admin_args(args);
    bool is_complete = json_field_text(json, "peer", peer, sizeof(peer)) &&
                       json_field_text(json, "namespace", wanted->space, sizeof(wanted->space));

    json_decref(json);
    if (!is_complete)
        return refuse("say a peer and a namespace", APM_ERR_BAD_INPUT, ret_why);
    wanted->peer = feed_roster_index_of(differ->roster, log_text(peer));
    return check(differ, wanted, ret_why);
}

/* The first question is for this node's own height. */
void ledger_diff_begin(struct ledger_differ *differ, uint64_t ticket, struct span args)
{
    struct ledger_diff *diff = &differ->diff;
    struct ledger_diff wanted = {
        .is_active = true, .ticket = ticket, .request = diff->request | FIRST_REQUEST};
    const char *why = "";
    struct buf text;

    enum apm_err err = read_wanted(differ, args, &wanted, &why);
    if (err != APM_OK) {
        buf_init(&text, KIB);
        admin_error_body(&text, why, nullptr);
        admin_answer(differ->env->admin, ticket, err, buf_span(&text));
        buf_release(&text);
        return;
    }
    *diff = wanted;
    diff->started_ms = clock_mono_ms();
    expect(diff, differ->roster->self);
    const struct wire_ledger_query top = {
        .request = diff->request,
        .space = log_text(diff->space),
        .high = INT64_MAX / LEDGER_POINTS_MAX,
        .n_points = 1,
    };
    ledger_serve_on_ledger_query(differ->server, differ->roster->self, &top);
}

uint64_t ledger_diff_deadline_ms(const struct ledger_differ *differ)
{
    return differ->diff.is_active ? differ->diff.deadline_ms : CLOCK_NEVER;
}

void ledger_diff_turn(struct ledger_differ *differ, uint64_t now_ms)
{
    const struct ledger_diff *diff = &differ->diff;

    if (!diff->is_active || now_ms < diff->deadline_ms)
        return;
    if (diff->asked == diff->peer)
        finish_unreachable(differ, "it does not answer");
    else
        fail(differ, APM_ERR_DB_UNREACHABLE, "this node's database does not answer");
}
