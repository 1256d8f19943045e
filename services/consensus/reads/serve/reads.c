#include "services/consensus/reads/reads.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "services/consensus/reads/forms/page_question.h"
#include "services/consensus/reads/prove/prove.h"
#include "services/consensus/reads/asker/read_work.h"
#include "services/consensus/reads/answer/answers.h"
#include "services/consensus/reads/serve/query_rule.h"
#include "services/consensus/query/query.h"

constexpr unsigned READS_TURN_MS = 5;
/* Of events, from the store: a block is read for each, and taken apart. */
constexpr unsigned LOOKUPS_MAX = 2;
/* READ 5: without an answer from a quorum; and in all, within what clients wait for one node. */
constexpr unsigned QUORUM_PATIENCE_MS = 2000;
constexpr unsigned READ_PATIENCE_MS = 4000;
constexpr unsigned WIDE_SAVE_EVERY_MS = 10000;

struct read {
    struct asker asker;
    enum query_id subject;
    uint64_t round; /* 0: a stale answer will do */
    uint64_t began_ms;
    uint64_t height;            /* executed when it was known to be current; 0: not yet */
    struct page_question *page; /* of the query `page`, which keeps no arguments */
    struct query_args args;
    uint8_t args_text[];
};

static void free_read(struct read *read)
{
    query_args_release(&read->args);
    free(read->page);
    free(read);
}

static const char *data_dir(const struct reads *reads)
{
    return conf_str(reads->env->conf, SETTING_data_dir);
}

void reads_start(struct reads *reads)
{
    reads->wide = mem_new(1, sizeof(*reads->wide));
    wide_reads_load(reads->wide, data_dir(reads));
    randombytes_buf(&reads->proofs.seed, sizeof(reads->proofs.seed));
    reads->proofs.chain = reads->roster->genesis->chain;
    read_rounds_init(&reads->rounds, reads->roster->members->n, reads->roster->self);
    reads->parked = parked_new();
}

void reads_enter_epoch(struct reads *reads)
{
    reads->rounds.n_validators = reads->roster->members->n;
    reads->rounds.self = reads->roster->self;
}

static void release_line(struct fair_line *line)
{
    while (line->n > 0)
        free_read(fair_line_take(line, line->n - 1));
}

void reads_stop(struct reads *reads)
{
    release_line(&reads->by_name);
    release_line(&reads->lists);
    release_line(&reads->from_store);
    release_line(&reads->to_sign);
    lease_await_stop(reads);
    if (reads->wide != nullptr) {
        wide_reads_save(reads->wide, data_dir(reads));
        wide_reads_release(reads->wide);
    }
    free(reads->wide);
    reads->wide = nullptr;
    free(reads->page_room);
    reads->page_room = nullptr;
}

/* ---- answers ---- */

static bool is_from_store(enum query_id subject)
{
    return subject == QUERY_event_get || subject == QUERY_record_proof;
}

static bool is_to_sign(enum query_id subject)
{
    return subject == QUERY_lease_proof || subject == QUERY_object_proof;
}

/* A handler of schemas/queries.def expands to a macro that takes the verb. */
#define ANSWERED_HERE(verb) query_##verb
#define ANSWERED_ELSEWHERE(verb) nullptr
#define HANDLER_READ(selector) selector, ANSWERED_HERE
#define HANDLER_MEMORY nullptr, ANSWERED_HERE
#define HANDLER_REMOTE nullptr, ANSWERED_ELSEWHERE
#define HANDLER_LOOKUP HANDLER_REMOTE
#define HANDLER_NOW(...) HANDLER_REMOTE
#define HANDLER_LATER(...) HANDLER_REMOTE
#define HANDLER(verb, audience, handler, ...) {HANDLER_##handler(verb)},
static const struct {
    const char *selector;
    enum apm_err (*answer)(const struct reads *reads, struct query_args *args,
                           struct buf *ret_body);
} handlers[] = {QUERIES(HANDLER)};

static void hand_to_handler(struct reads *reads, struct read *read)
{
    const struct asker *asker = &read->asker;
    const enum query_id subject = read->subject;
    struct query_args *args = &read->args;
    struct buf body;

    if (is_from_store(subject)) {
        lookup_begin(reads, asker, subject, args);
        return;
    }
    if (is_to_sign(subject)) {
        prove_state(reads, asker, subject == QUERY_lease_proof ? CLAIM_LEASE : CLAIM_OBJECT, args);
        return;
    }
    if (subject == QUERY_page) {
        pages_answer(reads, asker, read->page);
        return;
    }
    buf_init(&body, JSON_BYTES_MAX);
    bool is_summary =
        subject == QUERY_definitions && asker_is_operator(asker) && query_flag(args, "summary");
    enum apm_err err =
        (is_summary ? query_definition_summary : handlers[subject].answer)(reads, args, &body);
    reads_answer(reads, asker, err, buf_span(&body));
    buf_release(&body);
}

static void answer_now(struct reads *reads, struct read *read)
{
    if (query_rule_permits(reads, &read->asker, read->subject, &read->args))
        hand_to_handler(reads, read);
    reads->scope = (struct read_scope){.extent = EXTENT_NOTHING};
}

enum apm_err reads_answer_operator(struct reads *reads,
                                   enum apm_err (*handler)(const struct reads *,
                                                           struct query_args *, struct buf *),
                                   struct query_args *args, struct buf *ret_body)
{
    reads->scope = READ_SCOPE_ALL;
    const enum apm_err err = handler(reads, args, ret_body);
    reads->scope = (struct read_scope){.extent = EXTENT_NOTHING};
    return err;
}

/* ---- when ---- */

bool reads_may_vouch(const struct reads *reads)
{
    return reads->driver->view.is_admitted && !reads->driver->view.is_observing &&
           reads->driver->view.self != VALIDATOR_NONE;
}

static struct read_position position_of(const struct reads *reads)
{
    const struct core_view *view = &reads->driver->view;

    return (struct read_position){
        .epoch = view->term.epoch,
        .may_vouch = reads_may_vouch(reads),
        .high = view->high_qc,
        .high_block = view->high_block,
        .committed = view->committed.rank,
        .committed_block = view->committed.block,
        .committed_height = view->committed.height,
        .executed_height = view->executed_height,
    };
}

void reads_heard(struct reads *reads, uint32_t from, uint64_t round)
{
    struct read_position position = position_of(reads);

    read_rounds_answer(&reads->rounds, from, round, &position);
}

static struct fair_line *line_for(struct reads *reads, enum query_id subject,
                                  struct query_args *args)
{
    if (is_from_store(subject))
        return &reads->from_store;
    if (is_to_sign(subject))
        return &reads->to_sign;
    const char *selector = handlers[subject].selector;
    return selector == nullptr || query_has(args, selector) ? &reads->by_name : &reads->lists;
}

/* A loading node has the state of some earlier block, which a stale read may show. It has none
 * before the first block, and the database has records that this state cannot explain. */
static bool is_known_early(const struct reads *reads, enum query_id subject)
{
    return subject != QUERY_lease_await && !is_from_store(subject) &&
           replica_height(reads->replica) > 0;
}

static void answer_while_loading(struct reads *reads, struct read *read, bool is_stale)
{
    if (is_stale && is_known_early(reads, read->subject))
        answer_now(reads, read);
    else
        reads_refuse(reads, &read->asker, APM_ERR_NOT_CURRENT,
                     "this node is still loading its blocks",
                     "try again shortly, or ask another node");
}

/* Takes the read over. */
static void put_in_line(struct reads *reads, struct fair_line *line, struct read *read,
                        bool is_stale)
{
    const struct key *actor = &read->asker.actor;

    if (reads->driver->phase == NODE_LOADING) {
        answer_while_loading(reads, read, is_stale);
        free_read(read);
        return;
    }
    read->round = is_stale ? 0 : read_rounds_join(&reads->rounds);
    read->began_ms = clock_mono_ms();
    uint32_t group = authority_branch_of(replica_authority_now(reads->replica), actor);
    struct read *out = fair_line_put(line, group, actor, read);
    if (out == nullptr)
        return;
    reads_refuse(reads, &out->asker, APM_ERR_BUSY, "too many reads are waiting", nullptr);
    free_read(out);
}

void reads_ask(struct reads *reads, const struct asker *asker, enum query_id subject,
               struct query_args *args)
{
    const char *flaw = query_filter_flaw(args);

    if (flaw != nullptr) {
        reads_refuse(reads, asker, APM_ERR_BAD_INPUT, flaw, nullptr);
        return;
    }
    if (subject == QUERY_lease_await && reads->driver->phase != NODE_LOADING) {
        lease_await_ask(reads, asker, args);
        return;
    }
    struct read *read = mem_new(1, sizeof(*read) + args->text.size);
    *read = (struct read){.asker = *asker, .subject = subject};
    read->args = query_args_copy(args, read->args_text);
    put_in_line(reads, line_for(reads, subject, args), read, query_flag(args, "stale"));
}

void reads_count_page(const struct reads *reads, const struct read_request *request)
{
    metric_add(reads->env->metrics, METRIC_page_requests_total,
               read_request_is_typed(request) ? LABEL_typed : LABEL_json, 1);
}

void reads_ask_page(struct reads *reads, const struct asker *asker, struct read_request *request)
{
    struct page_question *page = mem_new(1, sizeof(*page));
    const char *flaw = page_question_read(request, page);

    reads_count_page(reads, request);
    if (flaw != nullptr) {
        reads_refuse(reads, asker, APM_ERR_BAD_INPUT, flaw, nullptr);
        free(page);
        return;
    }
    struct read *read = mem_new(1, sizeof(*read));
    *read = (struct read){.asker = *asker, .subject = QUERY_page, .page = page};
    put_in_line(reads, page->is_for_one ? &reads->by_name : &reads->lists, read, page->is_stale);
}

static void give_up(struct reads *reads, const struct read *read)
{
    char text[200];

    if (read_rounds_lacks_quorum(&reads->rounds, read->round))
        (void)snprintf(text, sizeof(text),
                       "this node reaches no quorum, so it cannot tell whether what it knows is "
                       "current");
    else
        (void)snprintf(text, sizeof(text), "this node is behind: it has executed height %llu",
                       (unsigned long long)reads->driver->view.executed_height);
    reads_refuse(reads, &read->asker, APM_ERR_NOT_CURRENT, text,
                 "ask another node, or add --stale to see what this one knows");
}

static uint64_t patience_end_ms(const struct reads *reads, const struct read *read)
{
    bool lacks_quorum = read_rounds_lacks_quorum(&reads->rounds, read->round);

    return read->began_ms + (lacks_quorum ? QUORUM_PATIENCE_MS : READ_PATIENCE_MS);
}

/* The rows of an executed block reach the database a little later. */
static bool is_stored(const struct reads *reads, uint64_t height)
{
    return reads->log->n_rows == 0 || reads->log->rows[0].row.height > height;
}

static bool is_current(const struct reads *reads, const struct read *read)
{
    if (read->round == 0)
        return true;
    return read->round <= reads->rounds.done &&
           (!is_from_store(read->subject) || is_stored(reads, read->height));
}

/* From now on it only waits for rows, and not for those of later blocks. */
static void note_height(const struct reads *reads, struct read *read)
{
    if (read->height == 0 && read->round <= reads->rounds.done)
        read->height = reads->driver->view.executed_height;
}

static bool is_line_closed(const struct reads *reads, const struct fair_line *line)
{
    if (line == &reads->to_sign)
        return reads->n_signing >= PROVE_SIGNING_MAX;
    return line == &reads->from_store && reads->n_lookups >= LOOKUPS_MAX;
}

/* Those whose turn it is not yet are answered if the first ones are not ready. */
static void serve_line(struct reads *reads, struct fair_line *line)
{
    uint64_t now_ms = clock_mono_ms(), until_ms = now_ms + READS_TURN_MS;

    for (uint32_t i = 0; i < line->n && now_ms <= until_ms;) {
        struct read *read = fair_line_at(line, i);
        note_height(reads, read);
        bool is_ready = is_current(reads, read);
        if (is_ready ? is_line_closed(reads, line) : now_ms < patience_end_ms(reads, read)) {
            i++;
            continue;
        }
        (void)fair_line_take(line, i);
        reads->waited_ms = now_ms - read->began_ms;
        if (is_ready)
            answer_now(reads, read);
        else
            give_up(reads, read);
        reads->waited_ms = 0;
        free_read(read);
        now_ms = clock_mono_ms();
    }
}

static void serve(struct reads *reads, uint64_t now_ms)
{
    uint64_t since_ms = clock_mono_ms();

    if (now_ms >= reads->by_name_rest_until_ms) {
        serve_line(reads, &reads->by_name);
        serve_line(reads, &reads->to_sign);
        read_work_note(reads, since_ms, &reads->by_name_rest_until_ms);
    }
    if (now_ms < reads->rest_until_ms)
        return;
    since_ms = clock_mono_ms();
    serve_line(reads, &reads->lists);
    serve_line(reads, &reads->from_store);
    reads_worked(reads, since_ms);
}

/* Once that height is executed, the next one is looked at. */
static void note_final(struct reads *reads, uint64_t now_ms)
{
    if (reads->driver->view.executed_height < reads->final_height)
        return;
    reads->final_height = reads->driver->view.committed.height;
    reads->final_ms = now_ms;
}

void reads_turn(struct reads *reads, uint64_t now_ms)
{
    struct read_rounds *rounds = &reads->rounds;
    struct read_position position = position_of(reads);

    note_final(reads, now_ms);
    if (read_rounds_turn(rounds, &position, now_ms)) {
        struct wire_position_query query = {
            .round = rounds->asking.number, .epoch = position.epoch, .high = position.high};
        (void)bus_send_all(reads->peers->bus,
                           peers_encode(reads->peers, WIRE_position_query, &query));
    }
    serve(reads, now_ms);
    lease_await_turn(reads, now_ms);
    if (reads->wide->is_changed && now_ms >= reads->wide_save_ms) {
        wide_reads_save(reads->wide, data_dir(reads));
        reads->wide_save_ms = now_ms + WIDE_SAVE_EVERY_MS;
    }
}

static uint64_t line_deadline(const struct reads *reads, const struct fair_line *line,
                              uint64_t rest_until_ms)
{
    uint64_t due_ms = UINT64_MAX;

    for (uint32_t i = 0; i < line->n; i++) {
        const struct read *read = fair_line_at(line, i);
        if (is_current(reads, read) && is_line_closed(reads, line))
            continue; /* the store's or the signer's answer wakes us */
        if (is_current(reads, read))
            return rest_until_ms; /* the last turn used up its time */
        due_ms = min_u64(due_ms, patience_end_ms(reads, read));
    }
    return due_ms;
}

uint64_t reads_deadline(const struct reads *reads)
{
    uint64_t due_ms =
        min_u64(read_rounds_deadline_ms(&reads->rounds), parked_deadline_ms(reads->parked));

    due_ms = min_u64(due_ms, line_deadline(reads, &reads->by_name, reads->by_name_rest_until_ms));
    due_ms = min_u64(due_ms, line_deadline(reads, &reads->to_sign, reads->by_name_rest_until_ms));
    due_ms = min_u64(due_ms, line_deadline(reads, &reads->lists, reads->rest_until_ms));
    return min_u64(due_ms, line_deadline(reads, &reads->from_store, reads->rest_until_ms));
}
