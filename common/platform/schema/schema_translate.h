/*
 * schema_translate - from JSON Schema as generators and catalogues write it to the validators'
 * language.
 *
 * The result accepts the same values, and has its references written out. Only annotations are
 * lost.
 */
#ifndef APM2_SCHEMA_TRANSLATE_H
#define APM2_SCHEMA_TRANSLATE_H

#include <jansson.h>

/* Both are objects. `notes` maps what was changed to {"what", "where", "count"}, and the names in
 * `refusals` are lines that begin with their place. */
struct schema_report {
    json_t *notes, *refusals;
    /* A likely mistake, such as a constraint that would be dropped, becomes a note instead of a
     * refusal. That is for files which are only compared, and never for one that is registered. */
    bool is_lenient;
};
struct schema_report schema_report_new(void);
void schema_report_release(struct schema_report *report);
void schema_report_note(const struct schema_report *report, const char *where, const char *what);
void schema_report_refuse(const struct schema_report *report, const char *line);
void schema_report_mistake(const struct schema_report *report, const char *where, const char *what);

/* Replaces the payloads of the definition's steps. References start from `file`, the content of
 * `path`. What is refused is left out, so that the rest can still be checked. */
void schema_translate(json_t *definition, const char *path, json_t *file,
                      const struct schema_report *report);

#endif
