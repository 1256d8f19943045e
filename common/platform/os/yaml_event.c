#include "common/platform/os/yaml_event.h"

#include <string.h>

#include "common/pure/base/must.h"
#include "common/pure/base/quote.h"

#define CORE_PREFIX "tag:yaml.org,2002:"

static const struct {
    yaml_event_type_t type;
    const char *tag;
} known[] = {
    {YAML_SCALAR_EVENT, YAML_STR_TAG},        {YAML_SCALAR_EVENT, YAML_INT_TAG},
    {YAML_SCALAR_EVENT, YAML_FLOAT_TAG},      {YAML_SCALAR_EVENT, YAML_BOOL_TAG},
    {YAML_SCALAR_EVENT, YAML_NULL_TAG},       {YAML_SEQUENCE_START_EVENT, YAML_SEQ_TAG},
    {YAML_MAPPING_START_EVENT, YAML_MAP_TAG},
};

static const char *tag_of(const yaml_event_t *event)
{
    if (event->type == YAML_SCALAR_EVENT)
        return (const char *)event->data.scalar.tag;
    if (event->type == YAML_SEQUENCE_START_EVENT)
        return (const char *)event->data.sequence_start.tag;
    return event->type == YAML_MAPPING_START_EVENT ? (const char *)event->data.mapping_start.tag
                                                   : nullptr;
}

static bool has_known_tag(const yaml_event_t *event, struct error_detail *ret_why)
{
    const char *tag = tag_of(event);

    if (tag == nullptr)
        return true;
    for (size_t i = 0; i < N_ELEMENTS(known); i++)
        if (known[i].type == event->type && strcmp(known[i].tag, tag) == 0)
            return true;
    const bool is_core = strncmp(tag, CORE_PREFIX, strlen(CORE_PREFIX)) == 0;
    (void)explain(ret_why, APM_ERR_BAD_INPUT,
                  "the tag %s%s is not supported; write the value itself, in quotes if it begins "
                  "with !",
                  is_core ? "!!" : "", quote_typed(is_core ? tag + strlen(CORE_PREFIX) : tag).text);
    return false;
}

bool yaml_event_next(yaml_parser_t *parser, struct span text, yaml_event_t *ret_event,
                     struct error_detail *ret_why)
{
    struct error_detail context = {""};

    if (yaml_parser_parse(parser, ret_event) != 0)
        return has_known_tag(ret_event, ret_why);
    MUST(parser->error != YAML_MEMORY_ERROR);
    if (parser->error == YAML_READER_ERROR) {
        for (size_t i = 0; i < parser->problem_offset && i < text.size; i++)
            ret_event->start_mark.line += text.data[i] == '\n';
        (void)explain(ret_why, APM_ERR_BAD_INPUT, "%s; save the file as UTF-8", parser->problem);
        return false;
    }
    ret_event->start_mark = parser->problem_mark;
    if (parser->context != nullptr && parser->context_mark.line != parser->problem_mark.line)
        (void)explain(&context, APM_OK, ", %s from line %zu", parser->context,
                      parser->context_mark.line + 1);
    (void)explain(
        ret_why, APM_ERR_BAD_INPUT,
        "column %zu: %s%s; YAML needs plain spaces, not tabs or no-break spaces, to indent "
        "and after a key's colon",
        parser->problem_mark.column + 1, parser->problem, context.text);
    return false;
}
