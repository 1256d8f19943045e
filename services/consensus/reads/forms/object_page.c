#include "services/consensus/reads/forms/object_page.h"

#include "common/platform/os/log.h"
#include "common/pure/base/must.h"

static bool is_empty_or_valid(struct span text, size_t max)
{
    return text.size == 0 || object_name_is_valid(text, max);
}

static const char *find_flaw(const struct wire_page_request *request)
{
    if (!is_empty_or_valid(request->name, OBJECT_NAME_MAX) ||
        ((request->flags & READ_BY_NAME) != 0) != (request->name.size > 0) ||
        !is_empty_or_valid(request->prefix, OBJECT_NAME_MAX) ||
        !is_empty_or_valid(request->after, OBJECT_NAME_MAX))
        return "name, prefix and after: must be at most 1792 printable ASCII characters without "
               "blanks, and a name at least one";
    if (!is_empty_or_valid(request->from, OBJECT_BOUND_MAX) ||
        !is_empty_or_valid(request->to, OBJECT_BOUND_MAX))
        return "from and to: must be at most 1793 printable ASCII characters without blanks";
    if (!is_empty_or_valid(request->lease, EVENT_RESOURCE_MAX))
        return "lease: must be at most 256 printable ASCII characters without blanks";
    if ((request->name.size > 0) + (request->prefix.size > 0) +
            (request->from.size + request->to.size > 0) >
        1)
        return "give only one of name, prefix, and from with to";
    return nullptr;
}

static void copy(struct span text, char *ret_text)
{
    if (text.size > 0)
        memcpy(ret_text, text.data, text.size);
    ret_text[text.size] = '\0';
}

/* No name lies between a name and this one. */
static void copy_next(struct span name, char ret_text[OBJECT_BOUND_MAX + 1])
{
    copy(name, ret_text);
    copy(log_text("!"), ret_text + name.size);
}

static void set_range(const struct wire_page_request *request, struct object_question *question)
{
    uint8_t end[OBJECT_NAME_MAX];

    if (request->name.size > 0) {
        copy(request->name, question->from);
        copy_next(request->name, question->to);
    } else if (request->prefix.size > 0) {
        copy(request->prefix, question->from);
        copy(object_prefix_end(request->prefix, end), question->to);
    } else {
        copy(request->from, question->from);
        copy(request->to, question->to);
    }
    if (request->after.size > 0 && span_cmp(request->after, log_text(question->from)) >= 0)
        copy_next(request->after, question->from);
}

const char *object_question_read(const struct wire_page_request *request,
                                 struct object_question *ret_question)
{
    const char *flaw = find_flaw(request);

    if (flaw != nullptr)
        return flaw;
    set_range(request, ret_question);
    copy(request->lease, ret_question->lease);
    ret_question->limit = request->limit;
    ret_question->omits_values = (request->flags & READ_KEYS_ONLY) != 0;
    return nullptr;
}

struct filling {
    struct object_page_room *room;
    struct writer *facts;
    struct wire_page *page;
};

/* Adds the range's objects while there is room, and counts those that are left for later pages. */
static void add_range(const struct authority *authority, const struct object_question *question,
                      const struct object_search *search, const struct read_scope *scope,
                      struct filling into)
{
    struct object_page_room *room = into.room;
    struct writer *facts = into.facts;
    struct wire_page *page = into.page;
    const bool tells_names = scope->extent != scope->granted && question->to[0] == 0;
    struct object_fact fact;
    uint64_t n = 0;

    object_walk_begin(&room->walk, authority, search);
    for (; page->next == 0 && page->n_rows < question->limit && facts->size < OBJECT_PAGE_BYTES &&
           object_walk_next(&room->walk, &fact);
         page->n_rows++, n++) {
        MUST(!tells_names || read_right_allows_name(scope, fact.name));
        object_fact_write(&fact, facts);
    }
    MUST(!facts->overflow && n <= room->walk.count);
    page->n_records = room->walk.revision;
    page->next += room->walk.count - n;
}

struct wire_page object_page_fill(const struct authority *authority,
                                  const struct object_question *question,
                                  const struct object_search *place, const struct read_scope *scope,
                                  struct object_page_room *room)
{
    const struct span from = log_text(question->from);
    struct writer facts = writer_of(room->facts, sizeof(room->facts));
    struct object_search search = *place;
    struct wire_page page = {.n_rows = 0};
    const struct filling into = {room, &facts, &page};
    uint8_t end[OBJECT_NAME_MAX];

    search.range = (struct name_range){from, log_text(question->to)};
    search.lease = log_text(question->lease);
    search.omits_values = question->omits_values;
    if (scope->extent != EXTENT_PREFIXES || question->to[0] != 0)
        add_range(authority, question, &search, scope, into);
    else
        for (struct span prefix = {}; read_scope_next_prefix(scope, &prefix);) {
            search.range.to = object_prefix_end(prefix, end);
            search.range.from = span_cmp(from, prefix) > 0 ? from : prefix;
            if (search.range.to.size > 0 && span_cmp(from, search.range.to) > 0)
                search.range.from = search.range.to; /* earlier pages have had all of it */
            add_range(authority, question, &search, scope, into);
        }
    page.facts = span_of(facts.out, facts.size);
    return page;
}
