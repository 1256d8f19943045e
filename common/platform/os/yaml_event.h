/*
 * yaml_event - the next event of libyaml's parser, for the readers of settings and of documents.
 *
 * Tags that no reader of ours resolves, such as !include or !ENV, are refused. Only those of YAML
 * 1.2's core schema pass.
 */
#ifndef APM2_YAML_EVENT_H
#define APM2_YAML_EVENT_H

#include <yaml.h>

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

/* The parser reads `text`. Delete the event in any case. False: *ret_why has the reason, and the
 * event's start_mark has the line. */
bool yaml_event_next(yaml_parser_t *parser, struct span text, yaml_event_t *ret_event,
                     struct error_detail *ret_why);

#endif
