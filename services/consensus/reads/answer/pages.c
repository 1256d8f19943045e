/* The question `page`: a part of a list as it was at one height, which several validators can
 * therefore confirm. Without a height it tells the present one. With READ_NOW it answers for the
 * present height, which saves a round trip for a short list of objects. */
#include "services/consensus/reads/answer/answers.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/reads/forms/page_question.h"
#include "services/consensus/reads/forms/read_reply.h"

/* About a millisecond of work. All versions have to end a page at the same row. */
constexpr unsigned PAGE_ROWS = 1024;
#define PAGE_FACTS_BYTES (256u * KIB)

struct page_room {
    struct row_walk walk;
    uint8_t facts[PAGE_FACTS_BYTES + ROW_FACTS_BYTES_MAX];
    uint8_t details[PAGE_ROWS * ROW_DETAILS_BYTES_MAX];
};

static uint64_t records_at(const struct replica *replica, const struct page_question *question)
{
    const struct span space = log_text(question->space);
    uint64_t n;

    return authority_past_records(replica_authority(replica), space, question->height, &n)
               ? n
               : ledger_find(replica_ledger(replica), space)->n_records;
}

static void begin_walk(const struct authority *authority, const struct page_question *question,
                       struct row_walk *walk)
{
    const struct row_search search = {question->table, log_text(question->space),
                                      log_text(question->name), question->cursor};

    if (question->is_for_one)
        row_walk_begin_past_lease(walk, authority, &search, question->height);
    else
        row_walk_begin_past(walk, authority, &search, question->height);
}

/* Borrows from the room. */
static struct wire_page fill(const struct replica *replica, const struct page_question *question,
                             const struct read_scope *scope, struct page_room *room)
{
    const struct authority *authority = replica_authority(replica);
    struct writer facts = writer_of(room->facts, sizeof(room->facts));
    struct writer details = writer_of(room->details, sizeof(room->details));
    struct wire_page page = {.n_rows = 0};
    bool is_full = false;
    struct row row;

    begin_walk(authority, question, &room->walk);
    while (!is_full && row_walk_next(&room->walk, &row)) {
        if (!objects_shows_row(scope, &row))
            continue;
        row_judge_time(&row, question->time_ms);
        row_write(&row, &facts, &details);
        is_full = ++page.n_rows == PAGE_ROWS || facts.size >= PAGE_FACTS_BYTES;
    }
    MUST(!facts.overflow && !details.overflow);
    if (row_layout(question->table)->is_in_namespace)
        page.n_records = records_at(replica, question);
    page.next = is_full ? room->walk.slot : question->is_for_one ? 0 : row_walk_cursor(&room->walk);
    page.facts = span_of(facts.out, facts.size);
    page.details = span_of(details.out, details.size);
    return page;
}

static struct wire_page fill_objects(const struct replica *replica,
                                     const struct page_question *question,
                                     const struct read_scope *scope, struct object_page_room *room)
{
    const struct object_search place = {.space = log_text(question->space),
                                        .height = question->height,
                                        .n_records = records_at(replica, question)};

    return object_page_fill(replica_authority(replica), &question->objects, &place, scope, room);
}

/* The client then starts its list again, at a newer height. */
static void refuse_forgotten(struct reads *reads, const struct asker *asker)
{
    reads_refuse(reads, asker, APM_ERR_TIMED_OUT,
                 "the state changes faster than this list can be read",
                 "name a prefix that leaves out the busy names, or read one node's list with "
                 "--trust-node");
}

static void send_page(struct reads *reads, const struct asker *asker,
                      const struct page_question *question)
{
    union {
        struct page_room rows;
        struct object_page_room objects;
    } *room = reads->page_room;

    if (room == nullptr)
        room = reads->page_room = mem_resize(nullptr, sizeof(*room));
    const struct read_scope scope = reads_scope(reads, asker, log_text(question->space));
    struct wire_page page = question->is_of_objects
                                ? fill_objects(reads->replica, question, &scope, &room->objects)
                                : fill(reads->replica, question, &scope, &room->rows);

    if (question->is_witness) {
        page.digest = row_facts_digest(page.facts);
        page.facts = span_of(nullptr, 0);
    }
    if (!question->is_of_objects && room->rows.walk.has_failed)
        refuse_forgotten(reads, asker);
    else
        read_reply_send(reads->clients, &asker->client,
                        &(struct typed_reply){REPLY_PAGE, .page = page});
}

static void tell_position(struct reads *reads, const struct asker *asker)
{
    const struct typed_reply reply = {REPLY_POSITION,
                                      .position = {.at_height = replica_height(reads->replica),
                                                   .time_ms = reads_state_ms(reads)}};

    read_reply_send(reads->clients, &asker->client, &reply);
}

/* A list without a prefix or an end leaves out what the asker may not read. A list of names that it
 * has chosen is complete, or refused. */
static struct read_item item_of(const struct page_question *question)
{
    if (question->is_of_objects && !question->wants_position && question->objects.to[0] != 0)
        return (struct read_item){SUBJECT_RANGE, .name = log_text(question->objects.from),
                                  .to = log_text(question->objects.to)};
    if (question->is_of_objects || question->table != ROWS_LEASES || question->name[0] == 0 ||
        strcmp(question->name, READ_ANY_RESOURCE) == 0)
        return (struct read_item){.subject = SUBJECT_ACTIVITY};
    return (struct read_item){question->is_for_one ? SUBJECT_LEASE : SUBJECT_NAME,
                              .name = log_text(question->name)};
}

/* True: it has been refused. */
static bool refuse_namespace(struct reads *reads, const struct asker *asker,
                             const struct page_question *question)
{
    const struct read_item item = item_of(question);
    const char *space = question->space;
    struct buf body;

    if (!reads_permit(reads, asker, log_text(space), &item))
        return true;
    buf_init(&body, KIB);
    enum apm_err err = objects_check_space(reads, space, &body);
    if (err != APM_OK)
        reads_answer(reads, asker, err, buf_span(&body));
    buf_release(&body);
    return err != APM_OK;
}

static bool is_remembered(const struct replica *replica, const struct page_question *question)
{
    const struct authority *authority = replica_authority(replica);
    const struct row_search rows = {question->table, log_text(question->space),
                                    log_text(question->name), 0};
    const struct object_search objects = {
        .space = rows.space,
        .range = {log_text(question->objects.from), log_text(question->objects.to)},
        .height = question->height};

    return question->is_of_objects
               ? authority_remembers_objects(authority, &objects, replica_height(replica))
               : authority_remembers_rows(authority, &rows, question->height,
                                          replica_height(replica));
}

void pages_answer(struct reads *reads, const struct asker *asker, struct page_question *question)
{
    if ((question->is_of_objects || row_layout(question->table)->is_in_namespace) &&
        refuse_namespace(reads, asker, question))
        return;
    if (question->is_now)
        question->height = replica_height(reads->replica);
    if (question->wants_position)
        tell_position(reads, asker);
    else if (is_remembered(reads->replica, question))
        send_page(reads, asker, question);
    else
        refuse_forgotten(reads, asker);
}
