#include "services/consensus/reads/forms/page_question.h"

#include "common/platform/json/read_json.h"

static bool copy_if_given(struct span text, char *ret_text, size_t capacity)
{
    return text.size == 0 || span_to_text(text, ret_text, capacity);
}

static const char *check_rows(const struct wire_page_request *request,
                              struct page_question *question)
{
    char table[ID_BYTES_MAX + 1];

    if (!span_to_text(request->table, table, sizeof(table)) ||
        !row_table_named(table, &question->table))
        return "table: must be leases, capabilities, actors or objects";
    if (question->is_for_one && question->table != ROWS_LEASES)
        return "resource: only for leases";
    if (!copy_if_given(question->is_for_one ? request->name : request->prefix, question->name,
                       sizeof(question->name)))
        return "resource and prefix: must be texts of at most 256 bytes";
    question->time_ms = request->time_ms;
    question->cursor = (uint32_t)request->cursor;
    return nullptr;
}

static const char *check(const struct wire_page_request *request, struct page_question *question)
{
    if ((request->flags & ~(uint64_t)READ_PAGE_FLAGS) != 0)
        return "flags: this version does not know all of them";
    if (!copy_if_given(request->space, question->space, sizeof(question->space)))
        return "namespace: must be a text of at most 64 bytes";
    if (request->at_height > INT64_MAX || request->time_ms > INT64_MAX)
        return "at_height and time_ms: must be below 2^63";
    question->height = request->at_height;
    question->is_of_objects = page_request_is_of_objects(request);
    question->wants_position = page_request_wants_position(request);
    question->is_now = question->is_of_objects && (request->flags & READ_NOW) != 0;
    question->is_for_one = (request->flags & READ_BY_NAME) != 0;
    question->is_stale = (request->flags & READ_STALE) != 0;
    question->is_witness = (request->flags & READ_WITNESS) != 0;
    return question->is_of_objects ? object_question_read(request, &question->objects)
                                   : check_rows(request, question);
}

const char *page_question_read(struct read_request *request, struct page_question *question)
{
    struct wire_page_request translated;

    if (read_request_is_typed(request))
        return check(&request->message->page_request, question);
    const char *flaw = read_json_parse_page(query_json(&request->args), &translated);
    return flaw != nullptr ? flaw : check(&translated, question);
}
