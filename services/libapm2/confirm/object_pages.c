#include "services/libapm2/confirm/object_pages.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/cluster/build_objects.h"
#include "services/libapm2/confirm/object_copy.h"

constexpr unsigned PAGE_OBJECTS_MAX = 1024;

struct found {
    struct apm2_objects shown; /* first, so that a program's pointer is one to this struct */
    struct apm2_object **list;
    char space[ID_BYTES_MAX + 1];
    bool is_confirmed;
};

struct object_pages {
    struct wire_page_request request; /* borrows from `texts` */
    uint64_t limit, bytes_max, bytes;
    bool skips_revision;
    struct found found;
    uint8_t texts[];
};

/* ---- the selection ---- */

static bool is_given(const char *text)
{
    return text != nullptr && text[0] != 0;
}

static bool check_if_given(const char *text, size_t max, const char *what,
                           struct apm2_error_detail *ret_detail)
{
    return !is_given(text) || object_name_check(text, max, what, ret_detail);
}

bool selection_check(const struct apm2_selection *selection, const char *space,
                     struct apm2_error_detail *ret_detail)
{
    const char *name = selection->name, *lease = selection->lease;
    bool is_range = selection->from != nullptr || selection->to != nullptr;

    if ((name != nullptr) + (selection->prefix != nullptr) + is_range > 1)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "select objects by one of a name, a prefix and a range");
    return space_name_check(space, ret_detail) &&
           (name == nullptr ||
            object_name_check(name, OBJECT_NAME_MAX, "an object's name", ret_detail)) &&
           (lease == nullptr ||
            object_name_check(lease, EVENT_RESOURCE_MAX, "a lease's resource", ret_detail)) &&
           check_if_given(selection->prefix, OBJECT_NAME_MAX, "a prefix", ret_detail) &&
           check_if_given(selection->from, OBJECT_BOUND_MAX, "a range's start", ret_detail) &&
           (selection->to == nullptr ||
            object_name_check(selection->to, OBJECT_BOUND_MAX, "a range's end", ret_detail));
}

static uint64_t flags_of(const struct apm2_selection *selection)
{
    uint64_t flags = selection->name != nullptr ? READ_BY_NAME : 0;

    if (selection->omits_values)
        flags |= READ_KEYS_ONLY;
    if (selection->is_stale)
        flags |= READ_STALE;
    return flags;
}

/* Allocates the pages with a copy of the selection's texts. */
static struct object_pages *new_pages(const struct apm2_selection *selection, const char *space)
{
    struct wire_page_request request = {.flags = flags_of(selection),
                                        .table = log_text(READ_TABLE_OBJECTS)};
    const struct {
        const char *given;
        struct span *kept;
    } texts[] = {{space, &request.space},
                 {selection->name, &request.name},
                 {selection->prefix, &request.prefix},
                 {selection->from, &request.from},
                 {selection->to, &request.to},
                 {selection->lease, &request.lease}};
    size_t size = 0;

    for (size_t i = 0; i < N_ELEMENTS(texts); i++)
        size += is_given(texts[i].given) ? strlen(texts[i].given) : 0;
    struct object_pages *pages = mem_new(1, sizeof(*pages) + size);
    uint8_t *room = pages->texts;
    for (size_t i = 0; i < N_ELEMENTS(texts); i++) {
        if (!is_given(texts[i].given))
            continue;
        const struct span text = log_text(texts[i].given);
        *texts[i].kept = span_of(memcpy(room, text.data, text.size), text.size);
        room += text.size;
    }
    pages->request = request;
    return pages;
}

struct object_pages *object_pages_new(const struct apm2_selection *selection, const char *space)
{
    struct object_pages *pages = new_pages(selection, space);

    MUST(span_to_text(log_text(space), pages->found.space, sizeof(pages->found.space)));
    pages->limit = selection->limit != 0 ? selection->limit : UINT64_MAX;
    if (selection->only_counts)
        pages->limit = 0;
    pages->bytes_max = selection->bytes_max != 0 ? selection->bytes_max : UINT64_MAX;
    pages->skips_revision = selection->skips_revision;
    return pages;
}

struct wire_page_request object_pages_request(const struct object_pages *pages)
{
    const struct found *found = &pages->found;
    const uint64_t n_left = pages->limit - found->shown.n;
    struct wire_page_request request = pages->request;

    request.limit = n_left < PAGE_OBJECTS_MAX ? n_left : PAGE_OBJECTS_MAX;
    if (found->shown.n > 0)
        request.after = log_text(found->list[found->shown.n - 1]->name);
    return request;
}

/* ---- the objects ---- */

static void drop_objects(struct found *found)
{
    for (size_t i = 0; i < found->shown.n; i++)
        free(found->list[i]);
    free((void *)found->list);
    found->list = nullptr;
    found->shown = (struct apm2_objects){.n = 0};
}

void object_pages_clear(struct object_pages *pages)
{
    drop_objects(&pages->found);
    pages->bytes = 0;
}

void object_pages_free(struct object_pages **pages)
{
    if (*pages == nullptr)
        return;
    drop_objects(&(*pages)->found);
    free(*pages);
    *pages = nullptr;
}

/* Only a node that is trusted alone could send names out of order, and so never end the list. */
static bool follows(const struct found *found, struct span name)
{
    return object_name_is_valid(name, OBJECT_NAME_MAX) &&
           (found->shown.n == 0 ||
            span_cmp(log_text(found->list[found->shown.n - 1]->name), name) < 0);
}

enum object_pages_verdict object_pages_take(struct object_pages *pages,
                                            const struct wire_page *page)
{
    struct found *found = &pages->found;
    struct reader facts = reader_of(page->facts);
    struct object_fact fact;

    if (page->n_rows > PAGE_OBJECTS_MAX || page->n_rows > pages->limit - found->shown.n)
        return OBJECT_PAGES_UNREADABLE;
    found->list = mem_resize((void *)found->list,
                             (found->shown.n + page->n_rows + 1) * sizeof(struct apm2_object *));
    for (uint64_t i = 0; i < page->n_rows; i++) {
        if (!object_fact_read(&facts, &fact) || !follows(found, fact.name))
            return OBJECT_PAGES_UNREADABLE;
        found->list[found->shown.n++] = object_copy(&fact);
        pages->bytes += fact.name.size + fact.value.size;
    }
    found->shown.revision = pages->skips_revision ? 0 : page->n_records;
    found->shown.count = found->shown.n + page->next;
    if (pages->bytes > pages->bytes_max)
        return OBJECT_PAGES_TOO_LARGE;
    if (page->next == 0 || found->shown.n == pages->limit)
        return OBJECT_PAGES_DONE;
    return page->n_rows > 0 ? OBJECT_PAGES_MORE : OBJECT_PAGES_UNREADABLE;
}

struct apm2_objects *object_pages_collect(struct object_pages *pages, bool is_confirmed)
{
    struct found *found = mem_new(1, sizeof(*found));

    *found = pages->found;
    found->shown.list = (const struct apm2_object *const *)found->list;
    found->is_confirmed = is_confirmed;
    pages->found = (struct found){.list = nullptr};
    return &found->shown;
}

void apm2_objects_free(struct apm2_objects **objects)
{
    if (*objects != nullptr)
        drop_objects((struct found *)*objects);
    free(*objects);
    *objects = nullptr;
}

struct apm2_object *objects_take_only(struct apm2_objects *objects)
{
    struct found *found = (struct found *)objects;

    return objects->n > 0 ? found->list[--objects->n] : nullptr;
}

const char *objects_namespace(const struct apm2_objects *objects)
{
    return ((const struct found *)objects)->space;
}

void objects_restate(struct apm2_objects *objects, size_t i, struct span state, uint64_t yes)
{
    struct apm2_object **place = &((struct found *)objects)->list[i], *old = *place;
    const struct object_fact texts = {.name = log_text(old->name),
                                      .value = span_of(old->value, old->value_size),
                                      .omits_value = old->value == nullptr,
                                      .lease = log_text(old->lease),
                                      .typed = {.type = log_text(old->type), .state = state}};
    struct apm2_object *fresh = object_copy(&texts), copy = *old;

    copy.name = fresh->name;
    copy.value = fresh->value;
    copy.lease = fresh->lease;
    copy.type = fresh->type;
    copy.state = fresh->state;
    copy.yes_votes = yes;
    *fresh = copy;
    *place = fresh;
    free(old);
}

char *objects_json(const struct apm2_objects *objects)
{
    const struct found *found = (const struct found *)objects;
    struct buf json;

    buf_init(&json, SIZE_MAX / 8);
    (void)buf_text(&json, "{\"namespace\":");
    (void)buf_json_string(&json, log_text(found->space));
    (void)buf_printf(&json, ",\"revision\":%llu,\"count\":%llu,\"objects\":[",
                     (unsigned long long)objects->revision, (unsigned long long)objects->count);
    for (size_t i = 0; i < objects->n; i++) {
        (void)buf_text(&json, i > 0 ? ",{" : "{");
        object_json_members(objects->list[i], &json);
        (void)buf_char(&json, '}');
    }
    MUST(buf_printf(&json, "],\"confirmed\":%s}", found->is_confirmed ? "true" : "false"));
    return (char *)json.data;
}
