#include "services/consensus/streams/streams.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/event/refusal.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/reads/waiting/read_pace.h"
#include "services/consensus/reads/forms/read_reply.h"
#include "services/consensus/streams/stream_answer.h"
#include "services/consensus/streams/stream_reader.h"
#include "common/pure/object/object_fact.h"

/* Longer than the library lets a question wait, so that the next one finds its blocks here. */
constexpr unsigned SHELF_KEEP_MS = 3000;
constexpr unsigned TURN_MS = 2;
/* Under load, a question is held for about as long as a bundle waits, so that one page tells of
 * many blocks. A reader that has a page's worth of records ahead is never held. */
constexpr unsigned BUNDLES_PER_HOLD_MS = 4;
constexpr unsigned HOLD_MAX_MS = 100;
constexpr unsigned HOLD_RECORDS_MAX = 800;
constexpr unsigned WATCHED_MS = 5000;

struct follower {
    struct asker asker;
    uint32_t group; /* authority_branch_of */
    struct stream_question question;
    uint64_t next; /* it selects nothing from `question.from` up to here */
    uint64_t until_ms;
    uint64_t held_until_ms; /* 0: it is not held, or no longer */
    bool needs_load;
};

void streams_start(struct streams *streams)
{
    streams->load.reads = streams->index.reads = streams->reads;
    streams->load.index = &streams->index;
    streams->followers = mem_new(STREAMS_MAX, sizeof(struct follower *));
    streams->late_ms = CLOCK_NEVER;
}

void streams_stop(struct streams *streams)
{
    while (streams->n > 0)
        free(streams->followers[--streams->n]);
    free((void *)streams->followers);
    name_index_stop(&streams->index);
    shelf_clear(&streams->recent);
    shelf_clear(&streams->load.shelf);
}

bool streams_are_watched(const struct streams *streams, uint64_t now_ms)
{
    return now_ms < streams->watched_until_ms;
}

/* ---- questions ---- */

static bool replaces(const struct follower *new, const struct follower *old)
{
    const struct client_ref *a = &new->asker.client, *b = &old->asker.client;

    return new->question.id != 0 && new->question.id == old->question.id &&
           a->kind == CLIENT_REMOTE && b->kind == CLIENT_REMOTE &&
           a->route.connection == b->route.connection;
}

/* A question keeps the place of the one that it replaces, also in the line for the store. */
static bool admit(struct streams *streams, struct follower *new)
{
    uint32_t n_free = STREAMS_MAX - streams->n, n_of_group = 0, n_of_actor = 0;

    for (uint32_t i = 0; i < streams->n; i++) {
        struct follower *old = streams->followers[i];
        if (replaces(new, old)) {
            streams->followers[i] = new;
            free(old);
            return true;
        }
        n_of_group += old->group == new->group;
        n_of_actor += key_eq(&old->asker.actor, &new->asker.actor);
    }
    if (n_of_group >= n_free || 2 * n_of_actor >= n_free)
        return false;
    streams->followers[streams->n++] = new;
    return true;
}

static uint64_t hold_ms(const struct streams *streams)
{
    return min_u64(mempool_size(streams->reads->mempool).bundles / BUNDLES_PER_HOLD_MS,
                   HOLD_MAX_MS);
}

static void ask(struct streams *streams, const struct asker *asker, struct read_request *request)
{
    struct follower *follower = mem_new(1, sizeof(*follower));
    const char *flaw = stream_question_read(request, &follower->question);

    reads_count_page(streams->reads, request);
    if (follower->question.has_only_folders)
        follower->question.filter.has_other_prefixes = false;
    follower->asker = *asker;
    follower->group =
        authority_branch_of(replica_authority_now(streams->reads->replica), &asker->actor);
    follower->next = follower->question.from;
    follower->until_ms = clock_mono_ms() + follower->question.wait_ms;
    follower->held_until_ms = min_u64(clock_mono_ms() + hold_ms(streams), follower->until_ms);
    if (flaw == nullptr && admit(streams, follower)) {
        streams->has_work = true;
        if (follower->question.wait_ms > 0)
            streams->watched_until_ms = clock_mono_ms() + WATCHED_MS;
        return;
    }
    if (flaw != nullptr)
        reads_refuse(streams->reads, asker, APM_ERR_BAD_INPUT, flaw, nullptr);
    else
        reads_refuse(streams->reads, asker, APM_ERR_BUSY,
                     "too many processes of this actor follow the ledger",
                     "end some watches, or keep several in one process");
    free(follower);
}

bool streams_may_lack_right(const struct streams *streams, struct read_request *request)
{
    const struct authority *authority = replica_authority_now(streams->reads->replica);
    struct stream_question question;
    struct span space;

    if (!read_request_space(request, &space) || !authority_reads_by_prefix(authority, space) ||
        stream_question_read(request, &question) != nullptr)
        return false;
    const struct read_scope scope =
        read_scope_of(authority, &request->actor, space, reads_now_ms(streams->reads));
    return !stream_reader_may_ask(&scope, &question);
}

/* A node that is loading does not know all actors yet, and must not deny them. */
void streams_ask_as_actor(struct streams *streams, const struct client_ref *client,
                          const struct key *connection, struct read_request *request)
{
    struct asker asker = {.client = *client, .actor = request->actor};

    if (streams->reads->driver->phase == NODE_LOADING)
        reads_refuse(streams->reads, &asker, APM_ERR_NOT_CURRENT,
                     "this node is still loading its blocks", "try again shortly");
    else if (reads_admit_actor(streams->reads, &asker, connection, &request->proof))
        ask(streams, &asker, request);
}

/* ---- answers ---- */

static void send_page(struct streams *streams, const struct follower *follower,
                      struct stream_answer *answer, const struct eras *eras)
{
    struct reads *reads = streams->reads;
    uint8_t encoded[ERAS_BYTES_MAX];

    answer->page.eras = span_of(encoded, eras_encode(eras, encoded));
    answer->page.age_ms = reads->roster->members->n > 1 ? reads_age_ms(reads) : 0;
    answer->page.rules = authority_parameters(replica_authority(reads->replica))->rules_version;
    read_reply_send(reads->clients, &follower->asker.client,
                    &(struct typed_reply){REPLY_STREAM, .stream = stream_answer_page(answer)});
}

/* Below it the records are pruned, or their tokens and revisions forgotten. */
static uint64_t first_served(const struct streams *streams, const struct stream_question *question,
                             const struct eras *eras)
{
    const struct anchor *floor = store_floor(streams->reads->store);
    uint64_t stored = anchor_first_seq(floor, log_text(question->space));
    uint64_t known = question->kind != STREAM_RECORDS ? eras->list[0].first_seq : 0;

    return stored > known ? stored : known;
}

/* Adds what is in memory, until the page is full or the turn is over. False: a block is missing. */
static bool fill(struct streams *streams, const struct stream_question *question,
                 struct stream_answer *answer, uint64_t until_ms)
{
    const struct ledger *ledger = replica_ledger(streams->reads->replica);
    const struct wire_stream_page *page = &answer->page;

    while (page->end < page->n_records && !stream_answer_is_full(answer)) {
        answer->page.end =
            shelf_load_skip(&streams->load, question->space, page->end, &question->filter);
        const struct stream_segment *segment =
            shelf_find(&streams->recent, ledger, question->space, page->end);
        if (segment == nullptr)
            segment = shelf_find(&streams->load.shelf, ledger, question->space, page->end);
        if (segment == nullptr)
            return false;
        stream_answer_add(answer, question, segment);
        if (clock_mono_ms() > until_ms)
            break;
    }
    return true;
}

/* A reader that is behind hears of every step forward, so that it can show its progress. */
static bool tell_news(struct streams *streams, struct follower *follower,
                      const struct read_scope *scope, uint64_t n_records, uint64_t until_ms)
{
    const struct stream_question *question = &follower->question;
    struct stream_answer answer;
    struct eras eras;

    authority_list_eras(replica_authority(streams->reads->replica), log_text(question->space),
                        &eras);
    uint64_t first_seq = first_served(streams, question, &eras);
    stream_answer_init(&answer, follower->next);
    answer.eras = &eras;
    answer.scope = read_scope_minds_names(scope) ? scope : nullptr;
    answer.page.n_records = n_records;
    answer.page.first_seq = follower->next < first_seq ? first_seq : 0;
    bool is_missing = answer.page.first_seq == 0 && !fill(streams, question, &answer, until_ms);
    bool is_late = answer.page.end >= n_records && clock_mono_ms() >= follower->until_ms;
    /* The reader could not resume from the position that it knows, so it has to learn a later one.
     */
    bool is_overtaken = question->from < first_seq;
    bool is_told = is_overtaken || answer.n_items > 0 || is_late ||
                   ((is_missing || question->wakes || follower->needs_load) &&
                    answer.page.end > question->from);

    follower->next = answer.page.end;
    follower->needs_load = is_missing;
    streams->has_work |= !is_told && !is_missing && follower->next < n_records;
    if (is_told)
        send_page(streams, follower, &answer, &eras);
    stream_answer_release(&answer);
    return is_told;
}

static bool is_held(struct follower *follower, uint64_t n_records)
{
    if (n_records > follower->next + HOLD_RECORDS_MAX || clock_mono_ms() >= follower->held_until_ms)
        follower->held_until_ms = 0;
    return follower->held_until_ms != 0;
}

static bool has_its_load(const struct shelf_load *load, const struct follower *follower)
{
    return follower->needs_load && load->state == LOAD_ENDED && load->seq == follower->next &&
           strcmp(load->space, follower->question.space) == 0 &&
           stream_filter_eq(&load->filter, &follower->question.filter);
}

static void refuse_reader(struct reads *reads, const struct follower *follower,
                          const struct read_scope *scope)
{
    const struct stream_question *question = &follower->question;

    /* A newer client takes this as its cue to name its prefix, so it is not logged as a denial. */
    if (scope->extent == EXTENT_PREFIXES && question->within[0] == 0 && question->filter.n > 0 &&
        !question->filter.has_types)
        reads_refuse(reads, &follower->asker, APM_ERR_DENIED,
                     REFUSAL_BY_PREFIX_TEXT "; watch below one of the key's prefixes", nullptr);
    else
        reads_refuse_scope(reads, &follower->asker, scope);
}

/* True: the question is answered. Rights are checked each time, as they may end while it waits. */
static bool serve(struct streams *streams, struct follower *follower, uint64_t until_ms)
{
    struct reads *reads = streams->reads;
    const struct span space = log_text(follower->question.space);
    const struct ledger_head *head = ledger_find(replica_ledger(reads->replica), space);
    enum apm_err err = streams->load.err;
    char text[ID_BYTES_MAX + 32];

    const struct read_scope scope = reads_scope(reads, &follower->asker, space);
    if (!stream_reader_may_ask(&scope, &follower->question)) {
        refuse_reader(reads, follower, &scope);
    } else if (head == nullptr) {
        (void)snprintf(text, sizeof(text), "no namespace \"%s\"", follower->question.space);
        reads_refuse(reads, &follower->asker, APM_ERR_NOT_FOUND, text, "apm2 namespace list");
    } else if (has_its_load(&streams->load, follower) && err != APM_OK && err != APM_ERR_PRUNED) {
        /* The rows of a block reach the database a little after it was executed. */
        reads_refuse(reads, &follower->asker, err == APM_ERR_NOT_FOUND ? APM_ERR_NOT_CURRENT : err,
                     "the node cannot read these records from its database", "apm2 doctor");
    } else {
        return !is_held(follower, head->n_records) &&
               tell_news(streams, follower, &scope, head->n_records, until_ms);
    }
    return true;
}

/* ---- turns ---- */

void streams_on_block(struct streams *streams, const struct commit_running *running)
{
    const struct commit_entry *entry = &running->entry;
    const struct executed *executed = running->applied->executed;
    struct shelf_range ranges[NAMESPACES_MAX];
    const struct shelf_delivery delivery = {
        .epoch = entry->header.rank.epoch,
        .time_ms = entry->header.time_ms,
        .rules = entry->header.rules_version,
        .id = entry->id,
        .block = {entry->height, running->views, entry->n_bundles},
        .bodies = entry->bodies,
        .outcomes = executed->outcomes,
        .ranges = ranges,
        .n_ranges = executed->segments.n,
    };

    for (uint32_t i = 0; i < executed->segments.n; i++) {
        const struct ledger_segment *segment = &executed->segments.list[i];
        ranges[i] =
            (struct shelf_range){segment->head->space, segment->first_seq, segment->n_records};
    }
    name_index_on_block(&streams->index, &delivery.block, &delivery.id, delivery.outcomes);
    shelf_put(&streams->recent, &delivery, clock_mono_ms());
    streams->has_work |= streams->n > 0 && delivery.n_ranges > 0;
}

/* Serves each follower once, unless the time is over. Returns how many it has visited. */
static uint32_t serve_in_order(struct streams *streams, uint64_t until_ms)
{
    uint32_t i = 0;

    for (; i < streams->n && (i == 0 || clock_mono_ms() <= until_ms); i++) {
        if (!serve(streams, streams->followers[i], until_ms))
            continue;
        free(streams->followers[i]);
        streams->followers[i] = nullptr;
    }
    return i;
}

static void keep_waiting(struct streams *streams, struct follower *follower)
{
    if (follower == nullptr)
        return;
    streams->followers[streams->n++] = follower;
    if (follower->held_until_ms != 0)
        streams->late_ms = min_u64(streams->late_ms, follower->held_until_ms);
    else if (!follower->needs_load)
        streams->late_ms = min_u64(streams->late_ms, follower->until_ms);
}

/* Followers that had no turn go first next time. */
static void close_ranks(struct streams *streams, uint32_t n_visited)
{
    UNCLEARED struct follower *before[STREAMS_MAX];
    uint32_t n = streams->n;

    memcpy((void *)before, (void *)streams->followers, n * sizeof(struct follower *));
    streams->has_work |= n_visited < n;
    streams->n = 0;
    streams->late_ms = CLOCK_NEVER;
    for (uint32_t i = 0; i < n; i++)
        keep_waiting(streams, before[(n_visited + i) % n]);
}

static const struct follower *first_to_load(const struct streams *streams)
{
    for (uint32_t i = 0; i < streams->n; i++)
        if (streams->followers[i]->needs_load)
            return streams->followers[i];
    return nullptr;
}

/* The next load replaces the blocks, so the follower that they are for must not miss its turn. */
static void put_loaded_first(struct streams *streams)
{
    for (uint32_t i = 0; i < streams->n; i++) {
        struct follower *follower = streams->followers[i];
        if (!has_its_load(&streams->load, follower))
            continue;
        memmove((void *)&streams->followers[1], (void *)streams->followers,
                i * sizeof(struct follower *));
        streams->followers[0] = follower;
        return;
    }
}

static void serve_all(struct streams *streams, uint64_t now_ms)
{
    streams->has_work = false;
    put_loaded_first(streams);
    close_ranks(streams, serve_in_order(streams, now_ms + TURN_MS));
    if (mempool_size(streams->reads->mempool).bundles > 0)
        streams->rest_until_ms = read_pace_rest_until(now_ms, clock_mono_ms());
    if (streams->load.state == LOAD_ENDED)
        streams->load.state = LOAD_IDLE;
    streams->wants_load = first_to_load(streams) != nullptr;
    metric_set(streams->reads->env->metrics, METRIC_streams_waiting, streams->n);
}

static uint64_t serve_due_ms(const struct streams *streams)
{
    uint64_t due_ms = streams->has_work || streams->load.state == LOAD_ENDED ? 0 : streams->late_ms;

    return due_ms > streams->rest_until_ms ? due_ms : streams->rest_until_ms;
}

static uint64_t load_due_ms(const struct streams *streams)
{
    bool may_load = streams->wants_load && streams->load.state == LOAD_IDLE;

    return may_load ? streams->reads->rest_until_ms : CLOCK_NEVER;
}

void streams_turn(struct streams *streams, uint64_t now_ms)
{
    const struct commit_log *log = streams->reads->log;
    uint64_t old_ms = now_ms > SHELF_KEEP_MS ? now_ms - SHELF_KEEP_MS : 0;

    if (log->running.views != nullptr)
        return;
    const uint64_t floor = store_floor(streams->reads->store)->height;
    streams->has_work |= streams->n > 0 && floor != streams->floor_height;
    streams->floor_height = floor;
    if (now_ms >= serve_due_ms(streams))
        serve_all(streams, clock_mono_ms());
    if (now_ms >= load_due_ms(streams)) {
        const struct follower *follower = first_to_load(streams);
        streams->wants_load = follower != nullptr;
        if (follower != nullptr)
            shelf_load_begin(&streams->load, follower->question.space, follower->next,
                             &follower->question.filter);
    }
    name_index_turn(&streams->index, now_ms);
    shelf_trim(&streams->recent, log->recorded_height, old_ms);
    shelf_trim(&streams->load.shelf, UINT64_MAX, old_ms);
}

uint64_t streams_deadline(const struct streams *streams)
{
    return min_u64(min_u64(serve_due_ms(streams), load_due_ms(streams)),
                   name_index_deadline(&streams->index));
}
