/* Frees a parsed consortium file, looks up its members and types, and builds the error that
 * names a place in it. */
#include "services/cli/ops/consortium/consortium_file.h"

#include <stdlib.h>

void consortium_file_destroy(struct consortium_file **file)
{
    if (*file == nullptr)
        return;
    for (uint32_t i = 0; i < (*file)->n_types; i++)
        definition_free((*file)->types[i].definition);
    json_decref((*file)->texts);
    free(*file);
    *file = nullptr;
}

const struct file_member *file_find_member(const struct consortium_file *file, const char *name)
{
    for (uint32_t i = 0; i < file->n_members; i++)
        if (text_eq(file->members[i].name, name))
            return &file->members[i];
    return nullptr;
}

const struct file_type *file_find_type(const struct consortium_file *file, const char *prefix)
{
    for (uint32_t i = 0; i < file->n_types; i++)
        if (text_eq(file->types[i].prefix, prefix))
            return &file->types[i];
    return nullptr;
}

bool file_refuse(const struct consortium_file *file, struct command_error *ret_error,
                 const char *place, const char *format, ...)
{
    char why[sizeof(ret_error->message)];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(why, sizeof(why), format, args);
    va_end(args);
    (void)command_fail(ret_error, APM_ERR_BAD_INPUT, "%s: %.200s%s%s", file->path, place,
                       place[0] != 0 ? ": " : "", why);
    command_hint(ret_error,
                 "correct the file, which docs/consortium.md describes; nothing was changed");
    return false;
}
