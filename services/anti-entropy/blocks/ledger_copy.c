#include "services/anti-entropy/blocks/ledger_copy.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/fetch/planner.h"
#include "services/anti-entropy/core/range_check.h"

/* Requests of block_fetcher.c count from 1 on and never come so far. */
constexpr uint64_t FIRST_REQUEST = UINT64_C(1) << 62;

static void answer(struct copy_checker *checker, uint64_t ticket, enum apm_err err, json_t *body)
{
    struct buf text;

    buf_init(&text, KIB);
    if (admin_body(body, &text) != APM_OK)
        err = APM_ERR_TOO_LARGE;
    admin_answer(checker->env->admin, ticket, err, buf_span(&text));
    buf_release(&text);
}

static void tell(struct copy_checker *checker)
{
    struct ledger_copy *copy = &checker->copy;
    struct hash_text last = hash_to_text(&copy->reached);

    copy->is_told = !copy->is_active;
    copy->has_ticket = false;
    answer(checker, copy->ticket, APM_OK,
           json_pack("{s:I, s:s, s:s, s:b, s:b}", "height", (json_int_t)copy->height, "last",
                     last.text, "fault", copy->fault, "is_pruned", copy->is_pruned, "is_arriving",
                     copy->is_active));
}

/* `fault`: why the peer gave no more; empty: it may have more. */
static void finish(struct copy_checker *checker, const char *fault)
{
    checker->copy.is_active = false;
    checker->copy.fault = fault;
    if (checker->copy.has_ticket)
        tell(checker);
}

static bool is_awaited(const struct ledger_copy *copy, uint32_t from, uint64_t request)
{
    return copy->is_active && from == copy->peer && request == FIRST_REQUEST + copy->n_asked;
}

bool ledger_copy_take_floor(struct copy_checker *checker, uint32_t from,
                            const struct wire_pruned *pruned)
{
    if (is_awaited(&checker->copy, from, pruned->request)) {
        checker->copy.is_pruned = true;
        finish(checker, "has pruned it");
    }
    return pruned->request >= FIRST_REQUEST;
}

bool ledger_copy_take(struct copy_checker *checker, uint32_t from, const struct wire_range *range)
{
    struct ledger_copy *copy = &checker->copy;

    if (range->request < FIRST_REQUEST)
        return false;
    if (!is_awaited(copy, from, range->request))
        return true; /* too late */
    copy->height =
        range_intact(&checker->roster->members.members.set, range, copy->from, &copy->reached);
    finish(checker, copy->height >= copy->from ? ""
                    : range->blocks.n == 0     ? "lacks it or is being repaired"
                                               : "has it damaged too");
    return true;
}

static const char *read_question(const struct copy_checker *checker, struct span args,
                                 struct ledger_copy *ret_copy)
{
    char peer[ID_BYTES_MAX + 1];
    json_t *json = admin_args(args);
    bool is_complete = json_field_text(json, "peer", peer, sizeof(peer)) &&
                       json_field_u64(json, "from", INT64_MAX, &ret_copy->from) &&
                       ret_copy->from > 0 &&
                       json_field_hex(json, "last", sizeof(ret_copy->last), ret_copy->last.b);

    json_decref(json);
    if (!is_complete)
        return "say a peer, a height and the block before it";
    ret_copy->peer = feed_roster_index_of(checker->roster, log_text(peer));
    if (ret_copy->peer == checker->roster->members.members.n ||
        ret_copy->peer == checker->roster->self)
        return "the peer is no other validator";
    return checker->copy.has_ticket ? "another question is under way: try again shortly" : nullptr;
}

static bool is_repeated(const struct ledger_copy *open, const struct ledger_copy *asked,
                        uint64_t now_ms)
{
    return !open->is_told && now_ms < open->deadline_ms + LEDGER_COPY_ANSWER_MS &&
           open->peer == asked->peer && open->from == asked->from &&
           hash_eq(&open->last, &asked->last);
}

static void ask(struct copy_checker *checker)
{
    struct ledger_copy *copy = &checker->copy;
    const struct wire_range_request request = {
        .request = FIRST_REQUEST + copy->n_asked,
        .from_height = copy->from,
        .max_blocks = RANGE_ASKED,
    };

    copy->height = copy->from - 1;
    copy->reached = copy->last;
    copy->arrived_bytes = data_peers_inflow(checker->peers)->peers[copy->peer].arrived_bytes;
    if (!data_peers_send(checker->peers, copy->peer, WIRE_range_request, &request))
        finish(checker, "is not connected");
}

void ledger_copy_begin(struct copy_checker *checker, uint64_t ticket, struct span args)
{
    struct ledger_copy *copy = &checker->copy;
    struct ledger_copy asked = {.is_active = true, .fault = "", .n_asked = copy->n_asked + 1};
    const char *why = read_question(checker, args, &asked);
    const uint64_t now_ms = clock_mono_ms();

    if (why != nullptr) {
        answer(checker, ticket, copy->has_ticket ? APM_ERR_BUSY : APM_ERR_BAD_INPUT,
               json_pack("{s:s}", "message", why));
        return;
    }
    const bool is_new = !is_repeated(copy, &asked, now_ms);
    if (is_new)
        *copy = asked;
    copy->has_ticket = true;
    copy->ticket = ticket;
    copy->deadline_ms = now_ms + LEDGER_COPY_ANSWER_MS;
    if (is_new)
        ask(checker);
    else if (!copy->is_active)
        tell(checker);
}

uint64_t ledger_copy_deadline_ms(const struct copy_checker *checker)
{
    return checker->copy.has_ticket ? checker->copy.deadline_ms : CLOCK_NEVER;
}

void ledger_copy_turn(struct copy_checker *checker, uint64_t now_ms)
{
    const struct ledger_copy *copy = &checker->copy;

    if (!copy->has_ticket || now_ms < copy->deadline_ms)
        return;
    const struct inflow *inflow = data_peers_inflow(checker->peers);
    if ((inflow->delivering & bit_u64(copy->peer)) != 0 &&
        inflow->peers[copy->peer].arrived_bytes < copy->arrived_bytes + 2 * FRAME_BYTES_MAX)
        tell(checker);
    else
        finish(checker, "does not answer");
}
