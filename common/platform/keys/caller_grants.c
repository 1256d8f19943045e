#include "common/platform/keys/caller_grants.h"

#include <stdio.h>

static bool begins_with(const char *text, const char *beginning)
{
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

const char *caller_grant_prefix(const struct caller_grant *grant)
{
    return grant->prefix[0] != 0 ? grant->prefix : grant->inherited_prefix;
}

size_t caller_grants_count(const struct caller_grants *grants)
{
    return grants->n + json_array_size(grants->policies);
}

const char *caller_grants_prefix_at(const struct caller_grants *grants, size_t i)
{
    return i < grants->n ? grants->list[i].prefix
                         : json_string_value(json_array_get(grants->policies, i - grants->n));
}

bool caller_grant_is_voters_place(const struct caller_grant *grant)
{
    const size_t size = strlen(grant->prefix), ending = strlen(CALLER_VOTER_PREFIX);

    return size >= ending && strcmp(grant->prefix + size - ending, CALLER_VOTER_PREFIX) == 0;
}

bool caller_grants_cover(const struct caller_grants *grants, const char *name)
{
    for (size_t i = 0; i < caller_grants_count(grants); i++)
        if (begins_with(name, caller_grants_prefix_at(grants, i)))
            return true;
    return false;
}

bool caller_grants_touch(const struct caller_grants *grants, const char *prefix)
{
    const char *narrowed = nullptr;

    return caller_grants_narrow(grants, prefix, &narrowed) != PREFIX_FOREIGN;
}

/* nullptr: none of the caller's prefixes begins with `asked`. */
static const char *shortest_below(const struct caller_grants *grants, const char *asked)
{
    const char *shortest = nullptr;

    for (size_t i = 0; i < caller_grants_count(grants); i++) {
        const char *own = caller_grants_prefix_at(grants, i);
        if (begins_with(own, asked) && (shortest == nullptr || strlen(own) < strlen(shortest)))
            shortest = own;
    }
    return shortest;
}

enum prefix_fit caller_grants_narrow(const struct caller_grants *grants, const char *asked,
                                     const char **ret_prefix)
{
    const char *found = caller_grants_cover(grants, asked) ? asked : shortest_below(grants, asked);

    if (found == nullptr)
        return PREFIX_FOREIGN;
    for (size_t i = 0; i < caller_grants_count(grants); i++)
        if (begins_with(caller_grants_prefix_at(grants, i), asked) &&
            !begins_with(caller_grants_prefix_at(grants, i), found))
            return PREFIX_SPANS;
    *ret_prefix = found;
    return PREFIX_FITS;
}

const char *caller_grants_session_prefix(const struct caller_grants *grants)
{
    for (uint32_t i = 0; i < grants->n; i++)
        if (rights_text_covers(span_of_text(grants->list[i].rights), span_of_text("lease/issue")))
            return caller_grant_prefix(&grants->list[i]);
    return caller_grant_prefix(&grants->list[0]);
}

json_t *caller_grants_json(const struct caller_grants *grants)
{
    json_t *list = json_array();

    for (const struct caller_grant *grant = grants->list; grant < grants->list + grants->n; grant++)
        (void)json_array_append_new(
            list, json_pack("{s:s, s:s, s:s}", "prefix", caller_grant_prefix(grant), "rights",
                            grant->rights, "capability", grant->capability));
    return list;
}

struct prefix_words caller_grants_words(const struct caller_grants *grants)
{
    struct prefix_words words = {""};

    for (size_t i = 0; i < caller_grants_count(grants); i++) {
        const size_t size = strlen(words.text);
        const char *between = i + 1 < caller_grants_count(grants) ? ", " : " or ";
        (void)snprintf(words.text + size, sizeof(words.text) - size, "%s\"%s\"",
                       i > 0 ? between : "", caller_grants_prefix_at(grants, i));
    }
    return words;
}

bool caller_id_is_drawn(const char *id)
{
    const char *mark = strstr(id, "gateway-");

    return mark != nullptr && (mark == id || mark[-1] == '/');
}
