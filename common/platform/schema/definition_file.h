/*
 * definition_file - a definition from JSON or YAML, with payload schemas as people have them.
 */
#ifndef APM2_DEFINITION_FILE_H
#define APM2_DEFINITION_FILE_H

#include "common/platform/schema/definition_json.h"
#include "common/platform/schema/schema_translate.h"

struct definition_source {
    /* A file's path, "-", or the name of a shipped definition, which has neither '/' nor '.'. A
     * path may end with "#" and a JSON pointer to a schema in the file. */
    const char *name;
    const char *type; /* the name of the type that is made for a bare schema; nullptr: "record" */
    const struct definition_options *options; /* may be nullptr */
};

/* These fail as definition_of_json and text_file_read do. The detail has the first refusal, and the
 * report all of them. */
[[nodiscard]] enum apm_err definition_import(const struct definition_source *source,
                                             const struct schema_report *report,
                                             struct definition **ret_definition,
                                             struct error_detail *ret_detail);
/* For a file that has been read. The detail does not begin with its name. */
[[nodiscard]] enum apm_err definition_translate(const struct definition_source *source,
                                                json_t *file, const struct schema_report *report,
                                                struct definition **ret_definition,
                                                struct error_detail *ret_detail);
/* definition_import without a report. */
[[nodiscard]] enum apm_err definition_load(const char *source,
                                           const struct definition_options *options,
                                           struct definition **ret_definition,
                                           struct error_detail *ret_detail);

#endif
