#include "services/libapm2/confirm/listing.h"

#include <stdlib.h>

#include "common/platform/json/row_json.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/utf8.h"
#include "services/libapm2/confirm/quorum_read.h"
#include "services/libapm2/confirm/object_pages.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/confirm/row_window.h"

/* When the validators no longer remember the height. */
constexpr unsigned ATTEMPTS_MAX = 3;
#define ROWS_BYTES_MAX (SIZE_MAX / 8)
constexpr unsigned JSON_PAGE_ROWS = 1000;
/* Beyond this only the oldest list goes on, so that many large ones are not all held at once. */
#define UNFINISHED_BYTES_MAX (32u * MIB)
#define UNREADABLE_TEXT "the validators sent a page that this version cannot read"

/* The lists that have got a page and want more. */
struct engine_listings {
    struct list unfinished; /* the oldest first */
    uint64_t n_bytes;       /* of their pages */
};

static const struct engine_part listings_part = {sizeof(struct engine_listings), nullptr};

struct listing {
    struct task task;
    struct task *owner;
    struct listing_plan plan; /* without its texts */
    char space[ID_BYTES_MAX + 1];
    char name[EVENT_RESOURCE_MAX + 1]; /* of a row, or a prefix of rows */
    bool is_for_one_row;
    bool has_valid_texts;
    enum listing_state state;

    struct quorum_read *quorum;
    uint64_t epoch; /* a recovery may give a height another block */
    uint32_t n_attempts;
    bool has_position;
    uint64_t time_ms, cursor;
    struct listing_position position;
    struct buf rows; /* encoded, or as JSON */
    struct row_window *window;
    enum answer_form form;
    struct object_pages *objects; /* nullptr: it is of rows */
    struct apm2_error_detail why;

    struct list_link in_unfinished;
    uint64_t n_bytes; /* counted in the engine's listings */
    bool is_paused;   /* between two pages */
};

static bool may_go_on(const struct listing *listing)
{
    const struct engine_listings *all = engine_part(listing->task.engine, &listings_part);

    return all->n_bytes <= UNFINISHED_BYTES_MAX || all->unfinished.first == &listing->in_unfinished;
}

static void leave_unfinished(struct listing *listing)
{
    struct engine_listings *all = engine_part(listing->task.engine, &listings_part);

    if (listing->in_unfinished.list == nullptr)
        return;
    list_remove(&listing->in_unfinished);
    all->n_bytes -= listing->n_bytes;
    listing->n_bytes = 0;
    for (struct list_link *link = all->unfinished.first; link != nullptr; link = link->next) {
        struct listing *other = OWNER_OF(link, struct listing, in_unfinished);
        if (other->is_paused && may_go_on(other))
            task_soon(&other->task);
    }
}

static void end(struct listing *listing, enum listing_state state)
{
    leave_unfinished(listing);
    listing->state = state;
    task_soon(listing->owner);
}

static void fail(struct listing *listing, enum apm_err err, const char *text)
{
    (void)apm2_fail(&listing->why, err, text);
    end(listing, LISTING_REFUSED);
}

static struct wire_page_request request_for_rows(const struct listing *listing)
{
    struct wire_page_request request = {.flags = listing->is_for_one_row ? READ_BY_NAME : 0,
                                        .space = log_text(listing->space),
                                        .table = log_text(row_layout(listing->plan.table)->name),
                                        .time_ms = listing->time_ms,
                                        .cursor = listing->cursor};

    if (listing->plan.table == ROWS_CAPABILITIES)
        request.flags |= READ_EXTRAS;
    *(listing->is_for_one_row ? &request.name : &request.prefix) = log_text(listing->name);
    return request;
}

static struct wire_page_request next_request(const struct listing *listing)
{
    struct wire_page_request request = listing->objects != nullptr
                                           ? object_pages_request(listing->objects)
                                           : request_for_rows(listing);

    request.flags |= READ_STANDARD_FLAGS;
    if (listing->form == PAGE_OF_PRESENT_OBJECT) {
        request.flags |= READ_NOW;
    } else if (listing->has_position) {
        request.flags |= READ_AT_HEIGHT;
        request.at_height = listing->position.height;
    }
    return request;
}

static void ask(struct listing *listing)
{
    const struct wire_page_request request = next_request(listing);
    const enum answer_form position =
        listing->objects != nullptr ? POSITION_OF_OBJECTS : POSITION_OF_ROWS;
    const struct quorum_read_plan plan = {
        .verb = "page",
        .form = listing->has_position ? listing->form : position,
        .page = &request,
        .table = listing->plan.table,
        .may_give_up = true,
        .may_end_unanswered = listing->plan.is_for_command,
        .asks_all = listing->plan.is_for_command && listing->has_position && listing->cursor == 0,
    };

    quorum_read_free(&listing->quorum);
    listing->quorum = quorum_read_start(&listing->task, &plan);
}

static void begin(struct listing *listing)
{
    leave_unfinished(listing);
    listing->epoch = listing->task.engine->cluster->epoch;
    listing->has_position = listing->form == PAGE_OF_PRESENT_OBJECT;
    listing->cursor = 0;
    listing->position.n_rows = 0;
    listing->position.n_bytes = 0;
    buf_clear(&listing->rows);
    if (listing->window != nullptr)
        row_window_clear(listing->window);
    if (listing->objects != nullptr)
        object_pages_clear(listing->objects);
    if (listing->plan.wants_json)
        buf_printf(&listing->rows, "{\"%s\":[", row_layout(listing->plan.table)->name);
    ask(listing);
}

static void take_position(struct listing *listing, const struct wire_position_reply *position)
{
    listing->position.height = position->at_height;
    listing->time_ms = position->time_ms;
    listing->has_position = true;
    ask(listing);
}

static void keep_row(struct listing *listing, const struct row *row)
{
    const size_t size_max = ROW_FACTS_BYTES_MAX + ROW_DETAILS_BYTES_MAX;

    if (listing->window != nullptr) {
        row_window_take(listing->window, row);
    } else if (!listing->plan.wants_json) {
        struct writer writer = writer_of(buf_reserve(&listing->rows, size_max), size_max);
        row_write(row, &writer, &writer);
        buf_grow(&listing->rows, writer.size);
    } else if (!row_is_over(row)) {
        row_json_append(row, &listing->rows);
    }
}

static void ask_or_pause(struct listing *listing)
{
    listing->is_paused = !may_go_on(listing);
    if (listing->is_paused)
        quorum_read_free(&listing->quorum);
    else
        ask(listing);
}

/* Counts a page that was read, and asks for the next one. */
static void go_on(struct listing *listing, const struct wire_page *page, bool is_last)
{
    listing->position.n_records = page->n_records;
    listing->position.n_rows += page->n_rows;
    listing->position.n_pages++;
    listing->position.n_bytes += page->facts.size + page->details.size;
    if (is_last) {
        end(listing, LISTING_DONE);
        return;
    }
    struct engine_listings *all = engine_part(listing->task.engine, &listings_part);
    if (listing->in_unfinished.list == nullptr)
        list_append(&all->unfinished, &listing->in_unfinished);
    all->n_bytes -= listing->n_bytes;
    listing->n_bytes =
        listing->window != nullptr ? row_window_bytes(listing->window) : listing->position.n_bytes;
    all->n_bytes += listing->n_bytes;
    ask_or_pause(listing);
    task_soon(listing->owner);
}

static void take_objects(struct listing *listing, const struct wire_page *page)
{
    enum object_pages_verdict verdict = object_pages_take(listing->objects, page);

    if (verdict == OBJECT_PAGES_UNREADABLE)
        fail(listing, APM_ERR_FAILED, UNREADABLE_TEXT);
    else if (verdict == OBJECT_PAGES_TOO_LARGE)
        fail(listing, APM_ERR_TOO_LARGE, "the objects are too large for one answer; select fewer");
    else
        go_on(listing, page, verdict == OBJECT_PAGES_DONE);
}

static void take_page(struct listing *listing, const struct wire_page *page)
{
    struct reader facts = reader_of(page->facts), details = reader_of(page->details);
    uint64_t n_rows = 0;
    struct row row;

    for (; n_rows < page->n_rows && row_read(listing->plan.table, &facts, &details, &row); n_rows++)
        keep_row(listing, &row);
    if (n_rows < page->n_rows || (page->next != 0 && page->next <= listing->cursor)) {
        fail(listing, APM_ERR_FAILED, UNREADABLE_TEXT);
        return;
    }
    listing->cursor = page->next;
    go_on(listing, page, page->next == 0);
}

static void take_agreed(struct listing *listing, const struct agreed_answer *agreed)
{
    bool was_replaced = apm_err_named(agreed->refusal.error) == APM_ERR_TIMED_OUT;

    if ((was_replaced && ++listing->n_attempts < ATTEMPTS_MAX) ||
        (listing->has_position && listing->epoch != listing->task.engine->cluster->epoch)) {
        begin(listing);
    } else if (agreed->refusal.error[0] != 0) {
        listing->why = agreed->refusal;
        end(listing, LISTING_REFUSED);
    } else if (!listing->has_position) {
        listing->epoch = listing->task.engine->cluster->epoch;
        take_position(listing, &agreed->position);
    } else if (listing->objects != nullptr) {
        take_objects(listing, &agreed->page);
    } else {
        take_page(listing, &agreed->page);
    }
}

static void step(struct task *task, uint64_t)
{
    struct listing *listing = OWNER_OF(task, struct listing, task);

    if (listing->state != LISTING_OPEN)
        return;
    if (!listing->has_valid_texts)
        fail(listing, APM_ERR_BAD_INPUT, "a namespace, prefix or name is no valid text");
    else if (listing->is_paused)
        ask_or_pause(listing);
    else if (listing->quorum == nullptr)
        begin(listing);
    else if (quorum_read_end(listing->quorum) == APM2_READ_CONFIRMED)
        take_agreed(listing, quorum_read_answer(listing->quorum));
    else if (quorum_read_end(listing->quorum) != APM2_READ_OPEN)
        end(listing, LISTING_TOO_FEW);
}

/* nullptr counts as empty. False: the text is too long, or not UTF-8. */
static bool keep_text(const char *text, char *ret_text, size_t capacity)
{
    return text == nullptr || text[0] == 0 ||
           (utf8_is_valid(log_text(text)) && span_to_text(log_text(text), ret_text, capacity));
}

/* One object needs no common height, unless the namespace's revision has to be confirmed too. */
static enum answer_form form_of(const struct apm2_selection *selection)
{
    return selection->name != nullptr && selection->skips_revision && !selection->is_stale
               ? PAGE_OF_PRESENT_OBJECT
               : PAGE_OF_OBJECTS;
}

struct listing *listing_start(struct task *owner, const struct listing_plan *plan)
{
    struct listing *listing = mem_new(1, sizeof(*listing));

    listing->task = (struct task){.engine = owner->engine, .step = step};
    listing->owner = owner;
    listing->plan = (struct listing_plan){.table = plan->table,
                                          .wants_json = plan->wants_json,
                                          .is_for_command = plan->is_for_command};
    listing->form = plan->objects != nullptr ? form_of(plan->objects) : PAGE_OF_ROWS;
    if (plan->objects != nullptr)
        listing->objects = object_pages_new(plan->objects, plan->space);
    listing->is_for_one_row = plan->name != nullptr;
    const char *name = listing->is_for_one_row ? plan->name : plan->prefix;
    listing->has_valid_texts =
        keep_text(plan->space, listing->space, sizeof(listing->space)) &&
        (plan->objects != nullptr || keep_text(name, listing->name, sizeof(listing->name)));
    buf_init(&listing->rows, ROWS_BYTES_MAX);
    listing->window = plan->window != nullptr ? row_window_new(plan->window) : nullptr;
    task_soon(&listing->task);
    return listing;
}

void listing_free(struct listing **listing)
{
    struct listing *self = *listing;
    if (self == nullptr)
        return;

    leave_unfinished(self);
    quorum_read_free(&self->quorum);
    task_cancel(&self->task);
    buf_release(&self->rows);
    row_window_free(&self->window);
    object_pages_free(&self->objects);
    free(self);
    *listing = nullptr;
}

void listing_hurry(struct listing *listing)
{
    if (listing->quorum == nullptr)
        return;
    quorum_read_hurry(listing->quorum);
    step(&listing->task, io_now_ms());
}

enum listing_state listing_state(const struct listing *listing)
{
    return listing->state;
}

struct quorum_read *listing_quorum_read(const struct listing *listing)
{
    return listing->quorum;
}

void listing_explain(const struct listing *listing, struct apm2_error_detail *ret_detail)
{
    if (listing->state == LISTING_REFUSED)
        *ret_detail = listing->why;
    else if (listing->quorum != nullptr)
        quorum_read_explain(listing->quorum, ret_detail);
    else
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, NO_ANSWER_TEXT);
}

struct listing_position listing_position(const struct listing *listing)
{
    return listing->position;
}

struct apm2_objects *listing_take_objects(struct listing *listing)
{
    return listing->objects != nullptr
               ? object_pages_collect(listing->objects, engine_confirms(listing->task.engine))
               : nullptr;
}

/* ---- the rows ---- */

static bool next_row(const struct listing *listing, size_t *cursor, struct row *ret_row)
{
    if (*cursor >= listing->rows.size)
        return false;
    struct reader reader =
        reader_of(span_of(listing->rows.data + *cursor, listing->rows.size - *cursor));
    if (!row_read(listing->plan.table, &reader, &reader, ret_row))
        return false;
    *cursor = (size_t)(reader.at - listing->rows.data);
    return true;
}

static void copy_hex(const struct row_value *value, uint8_t ret_bytes[sizeof(struct hash)])
{
    if (value->bytes.size > 0)
        memcpy(ret_bytes, value->bytes.data, value->bytes.size);
}

bool listing_next_lease(const struct listing *listing, size_t *cursor,
                        struct listed_lease *ret_lease)
{
    struct row row;

    if (!next_row(listing, cursor, &row))
        return false;
    *ret_lease = (struct listed_lease){
        .fact = {.space = log_text(listing->space),
                 .resource = row.values[ROW_LEASE_RESOURCE].bytes,
                 .is_held = true,
                 .holder = row.values[ROW_LEASE_HOLDER].bytes,
                 .token = row.values[ROW_LEASE_TOKEN].number,
                 .issued_ms = row.values[ROW_LEASE_ISSUED_MS].number},
        .member = row.values[ROW_LEASE_MEMBER].bytes,
        .seq = row.values[ROW_LEASE_SEQ].number,
        .expires_ms = row.values[ROW_LEASE_EXPIRES_MS].number,
        .free_ms = row.values[ROW_LEASE_FREE_MS].number,
        .is_provisional = row.values[ROW_LEASE_PROVISIONAL].number != 0,
        .is_over = row_is_over(&row),
    };
    copy_hex(&row.values[ROW_LEASE_ID], ret_lease->fact.id.b);
    copy_hex(&row.values[ROW_LEASE_ISSUER], ret_lease->issuer.b);
    return true;
}

/* Takes the text. */
static char *close_json(const struct listing *listing, struct buf *text)
{
    buf_printf(text, "],\"height\":%llu", (unsigned long long)listing->position.height);
    if (row_layout(listing->plan.table)->is_in_namespace)
        buf_printf(text, ",\"next_seq\":%llu", (unsigned long long)listing->position.n_records);
    if (listing->window != nullptr)
        row_window_print_position(listing->window, text);
    buf_char(text, '}');

    char *json = (char *)text->data;
    buf_init(text, ROWS_BYTES_MAX);
    return json;
}

char *listing_take_json(struct listing *listing)
{
    if (listing->window != nullptr)
        row_window_print_rows(listing->window, &listing->rows);
    return close_json(listing, &listing->rows);
}

char *listing_json_page(const struct listing *listing, size_t *cursor, bool *ret_is_last)
{
    struct buf text;
    struct row row;
    uint32_t n_rows = 0;

    buf_init(&text, ROWS_BYTES_MAX);
    buf_printf(&text, "{\"%s\":[", row_layout(listing->plan.table)->name);
    for (; n_rows < JSON_PAGE_ROWS && next_row(listing, cursor, &row); n_rows++)
        if (!row_is_over(&row))
            row_json_append(&row, &text);
    *ret_is_last = n_rows < JSON_PAGE_ROWS;
    return close_json(listing, &text);
}
