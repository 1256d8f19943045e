#include "services/cli/ops/etcd/move_scope.h"

#include <stdlib.h>
#include <string.h>

#include "common/pure/base/must.h"

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool begins_with(struct span key, const char *prefix)
{
    const size_t size = strlen(prefix);

    return size == 0 || (key.size >= size && memcmp(key.data, prefix, size) == 0);
}

/* UTF-8 has no byte 0xff, so the last one can be raised. Two 0 bytes stand for all keys. */
static struct move_range range_of(const char *prefix)
{
    const size_t size = strlen(prefix);
    struct move_range range = {.prefix = prefix, .size = size > 0 ? size : 1};

    memcpy(range.from, prefix, range.size);
    memcpy(range.end, prefix, range.size);
    if (size > 0)
        range.end[size - 1]++;
    return range;
}

enum apm_err move_scope_parse(struct word_list given, struct move_scope *ret_scope,
                              struct command_error *ret_error)
{
    const char *prefixes[MOVE_PREFIXES_MAX] = {""};
    const size_t n = given.n;

    MUST(n <= MOVE_PREFIXES_MAX);
    for (size_t i = 0; i < n; i++) {
        prefixes[i] = given.list[i];
        if (strlen(prefixes[i]) > MOVE_PREFIX_BYTES_MAX)
            return command_fail(ret_error, APM_ERR_USAGE, "--prefix may have %u bytes at most",
                                MOVE_PREFIX_BYTES_MAX);
    }
    qsort((void *)prefixes, n, sizeof(*prefixes), compare_texts);
    ret_scope->ranges[0] = range_of(prefixes[0]);
    ret_scope->n = 1;
    ret_scope->is_whole = prefixes[0][0] == 0;
    for (size_t i = 1; i < n; i++)
        if (!move_scope_has(ret_scope, span_of(prefixes[i], strlen(prefixes[i]))))
            ret_scope->ranges[ret_scope->n++] = range_of(prefixes[i]);
    return APM_OK;
}

bool move_scope_has(const struct move_scope *scope, struct span key)
{
    for (size_t i = 0; i < scope->n; i++)
        if (begins_with(key, scope->ranges[i].prefix))
            return true;
    return false;
}
