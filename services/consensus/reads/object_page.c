#include "services/consensus/reads/object_page.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/must.h"

/* The selection, as it was asked for. A text that is not given is empty. */
struct texts {
    struct span name, prefix, from, to, after, lease;
};

static bool read_text(const json_t *args, const char *member, size_t max, struct span *ret_text)
{
    const json_t *value = json_object_get(args, member);

    *ret_text = span_of(json_string_value(value), json_string_length(value));
    return value == NULL ||
           (json_is_string(value) && (ret_text->size == 0 || object_name_is_valid(*ret_text, max)));
}

static const char *read_texts(const json_t *args, struct texts *texts)
{
    if (!read_text(args, "name", OBJECT_NAME_MAX, &texts->name) ||
        (json_object_get(args, "name") != NULL && texts->name.size == 0) ||
        !read_text(args, "prefix", OBJECT_NAME_MAX, &texts->prefix) ||
        !read_text(args, "after", OBJECT_NAME_MAX, &texts->after))
        return "name, prefix and after: must be at most 1792 printable ASCII characters without "
               "blanks, and a name at least one";
    if (!read_text(args, "from", OBJECT_BOUND_MAX, &texts->from) ||
        !read_text(args, "to", OBJECT_BOUND_MAX, &texts->to))
        return "from and to: must be at most 1793 printable ASCII characters without blanks";
    if (!read_text(args, "lease", EVENT_RESOURCE_MAX, &texts->lease))
        return "lease: must be at most 256 printable ASCII characters without blanks";
    if ((texts->name.size > 0) + (texts->prefix.size > 0) +
            (texts->from.size + texts->to.size > 0) >
        1)
        return "give only one of name, prefix, and from with to";
    return NULL;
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

static void set_range(const struct texts *texts, struct object_question *question)
{
    uint8_t end[OBJECT_NAME_MAX];

    if (texts->name.size > 0) {
        copy(texts->name, question->from);
        copy_next(texts->name, question->to);
    } else if (texts->prefix.size > 0) {
        copy(texts->prefix, question->from);
        copy(object_prefix_end(texts->prefix, end), question->to);
    } else {
        copy(texts->from, question->from);
        copy(texts->to, question->to);
    }
    if (texts->after.size > 0 && object_name_cmp(texts->after, log_text(question->from)) >= 0)
        copy_next(texts->after, question->from);
}

const char *object_question_read(struct span args, struct object_question *ret_question)
{
    json_t *json = admin_args(args);
    struct object_question question = {.limit = OBJECT_WALK_MAX,
                                       .omits_values =
                                           json_is_true(json_object_get(json, "keys_only")),
                                       .takes_large = json_is_true(json_object_get(json, "large"))};
    struct texts texts;
    const char *flaw = read_texts(json, &texts);

    if (flaw == NULL && json_object_get(json, "limit") != NULL &&
        !json_field_u64(json, "limit", INT64_MAX, &question.limit))
        flaw = "limit: must be a number of rows";
    if (flaw == NULL) {
        set_range(&texts, &question);
        copy(texts.lease, question.lease);
        *ret_question = question;
    }
    json_decref(json);
    return flaw;
}

struct wire_page object_page_fill(const struct authority *authority,
                                  const struct object_question *question,
                                  const struct object_search *place, struct object_page_room *room)
{
    struct writer facts = writer_of(room->facts, sizeof(room->facts));
    struct object_search search = *place;
    struct wire_page page = {.n_rows = 0};
    struct object_fact fact;

    search.range = (struct name_range){log_text(question->from), log_text(question->to)};
    search.lease = log_text(question->lease);
    search.omits_values = question->omits_values;
    room->has_large = false;
    object_walk_begin(&room->walk, authority, &search);
    for (; page.n_rows < question->limit && facts.size < OBJECT_PAGE_BYTES &&
           object_walk_next(&room->walk, &fact);
         page.n_rows++) {
        object_fact_write(&fact, &facts);
        room->has_large |= object_fact_is_large(&fact);
    }
    MUST(!facts.overflow && page.n_rows <= room->walk.count);
    page.n_records = room->walk.revision;
    page.next = room->walk.count - page.n_rows;
    page.facts = span_of(facts.out, facts.size);
    return page;
}
