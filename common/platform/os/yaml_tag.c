#include "common/platform/os/yaml_tag.h"

#include <string.h>

#include "common/pure/base/ids.h"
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

bool yaml_tag_is_known(const yaml_event_t *event, struct error_detail *ret_why)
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
