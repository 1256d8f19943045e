/*
 * yaml_tag - finds the tags that no reader of ours resolves, such as !include or !ENV.
 */
#ifndef APM2_YAML_TAG_H
#define APM2_YAML_TAG_H

#include <yaml.h>

#include "common/platform/os/explain.h"

/* True if the event has no tag, or a tag of YAML 1.2's core schema that fits its kind. */
bool yaml_tag_is_known(const yaml_event_t *event, struct error_detail *ret_why);

#endif
