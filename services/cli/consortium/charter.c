#include "services/cli/consortium/charter.h"

#include <stdlib.h>

void charter_destroy(struct charter **charter)
{
    if (*charter == nullptr)
        return;
    for (uint32_t i = 0; i < (*charter)->n_types; i++)
        definition_free((*charter)->types[i].definition);
    json_decref((*charter)->kept);
    free(*charter);
    *charter = nullptr;
}

const struct charter_member *charter_member(const struct charter *charter, const char *name)
{
    for (uint32_t i = 0; i < charter->n_members; i++)
        if (text_eq(charter->members[i].name, name))
            return &charter->members[i];
    return nullptr;
}

const struct charter_type *charter_type(const struct charter *charter, const char *prefix)
{
    for (uint32_t i = 0; i < charter->n_types; i++)
        if (text_eq(charter->types[i].prefix, prefix))
            return &charter->types[i];
    return nullptr;
}

bool charter_refuse(const struct charter *charter, struct command_error *ret_error,
                    const char *place, const char *format, ...)
{
    char why[sizeof(ret_error->message)];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(why, sizeof(why), format, args);
    va_end(args);
    (void)command_fail(ret_error, APM_ERR_BAD_INPUT, "%s: %.200s%s%s", charter->path, place,
                       place[0] != 0 ? ": " : "", why);
    command_hint(ret_error,
                 "correct the file, which docs/consortium.md describes; nothing was changed");
    return false;
}
