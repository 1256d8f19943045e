/* Compares an unknown keyword with the real ones, and with the names that other validators use. */
#include "common/platform/schema/keyword_guess.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/schema/schema_tree.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/edit_distance.h"
#include "common/pure/base/text.h"

/* The JSON types of a value with which a name is taken for a constraint. */
enum {
    NUMBER = 1 << JSON_INTEGER | 1 << JSON_REAL,
    FLAG = 1 << JSON_TRUE | 1 << JSON_FALSE,
    LIST = 1 << JSON_ARRAY,
    MAP = 1 << JSON_OBJECT,
    ANY = 0xff,
};

static const struct {
    const char *keyword;
    unsigned values;
    const char *names; /* as letters_of gives them, each between spaces */
} synonyms[] = {
    {"minimum", ANY,
     " min ge gte geq atleast greaterthanorequal greaterthanorequalto nonnegative "},
    {"minimum", NUMBER, " from low lower lowest lowerbound lowerlimit floor greaterorequal "},
    {"maximum", ANY,
     " max le lte leq atmost lessthanorequal lessthanorequalto nonpositive between "},
    {"maximum", NUMBER,
     " to upto high upper highest upperbound upperlimit ceiling cap lessorequal "},
    {"maximum", NUMBER | LIST | MAP, " limit limits bound bounds range size digits "},
    {"exclusiveMinimum", ANY,
     " gt greater greaterthan morethan above positive exclusivemin minexclusive "},
    {"exclusiveMaximum", ANY, " lt less lessthan below negative exclusivemax maxexclusive "},
    {"multipleOf", NUMBER, " step multiple decimals decimalplaces fractiondigits precision "},
    {"maxLength", ANY, " len length exactlength "},
    {"minLength", FLAG, " nonempty notempty notblank allowempty allowblank "},
    {"pattern", ANY, " regex regexp match matches startswith endswith regexpattern "},
    {"enum", ANY,
     " choices allowed allowedvalues allowablevalues validvalues possiblevalues permittedvalues "
     "acceptedvalues enumvalues enumeration oneofvalues "},
    {"enum", LIST, " in values options valid only allow allowlist whitelist symbols "},
    {"const", ANY, " eq equal equals equalto constant literal mustbe "},
    {"not", ANY, " ne neq notequal notin nin noneof forbidden disallowed denylist blacklist "},
    {"required", ANY, " mandatory isrequired requiredfields requiredproperties requiredkeys "},
    {"required", LIST | 1 << JSON_FALSE, " optional "},
    {"dependentRequired", ANY, " requiredif requiredwith "},
    {"uniqueItems", FLAG, " unique distinct isunique uniquevalues noduplicates allowduplicates "},
    {"additionalProperties", ANY,
     " additionalproperty additionalprops additionalfields extrafields extraproperties allowextra "
     "allowunknown allowadditionalproperties noadditionalproperties "},
    {"additionalProperties", FLAG | 1 << JSON_STRING, " extra additional "},
    {"additionalProperties", 1 << JSON_TRUE, " strict closed "},
    {"properties", MAP, " fields props property optionalproperties "},
    {"items", ANY, " elements itemtype elementtype "},
    {"type", FLAG, " notnull nonnull allownull integer "},
    {"allOf", MAP | LIST, " and constraint constraints validation validations validate rules "},
    {"anyOf", LIST, " or either union "},
    {"if", MAP, " if when "},
    {"then", MAP, " then than thne "},
    {"else", MAP, " else esle otherwise "},
    {"$ref", ANY, " ref "},
};

struct letters {
    char text[64];
};

static bool is_lower(char c)
{
    return c >= 'a' && c <= 'z';
}

/* Only the ASCII letters, in lower case, so that MAX_LENGTH equals maxLength. */
static struct letters letters_of(const char *name, size_t size)
{
    struct letters letters = {""};

    for (size_t i = 0, n = 0; i < size && n + 1 < sizeof(letters.text); i++)
        if (is_lower(text_lower(name[i])))
            letters.text[n++] = text_lower(name[i]);
    return letters;
}

static const char *by_synonym(const struct letters *letters, unsigned value_type)
{
    char word[sizeof(letters->text) + 2];

    (void)snprintf(word, sizeof(word), " %s ", letters->text);
    for (size_t i = 0; i < N_ELEMENTS(synonyms); i++)
        if ((synonyms[i].values & value_type) != 0 && strstr(synonyms[i].names, word) != nullptr)
            return synonyms[i].keyword;
    return nullptr;
}

static bool is_constraint(const char *keyword)
{
    const enum keyword_role role = keyword_role(keyword);

    return (role != KEYWORD_REMARK && role != KEYWORD_STRUCTURE) ||
           strcmp(keyword, "nullable") == 0 || strcmp(keyword, "additionalItems") == 0;
}

/* The nearest constraint, with about one edit for every five of its letters, and three at most. */
static const char *by_spelling(const struct letters *letters)
{
    const char *nearest = nullptr, *keyword;
    uint32_t least = 4;

    for (size_t i = 0; (keyword = keyword_at(i)) != nullptr; i++) {
        const struct letters known = letters_of(keyword, strlen(keyword));
        const uint32_t distance = edit_distance(letters->text, known.text);
        if (is_constraint(keyword) && distance < least &&
            distance <= (strlen(known.text) + 1) / 5) {
            nearest = keyword;
            least = distance;
        }
    }
    return nearest;
}

/* Does a word of the name, in camelCase or with separators, begin like this? */
static bool has_word(const char *name, const char *start)
{
    for (size_t i = 0; name[i] != 0; i++) {
        const bool begins = i == 0 || !is_lower(text_lower(name[i - 1])) ||
                            (is_lower(name[i - 1]) && !is_lower(name[i]));
        if (begins && strncasecmp(name + i, start, strlen(start)) == 0)
            return true;
    }
    return false;
}

/* maxValue, length_min, formatMaximum and the like. */
static const char *by_bound(const char *name)
{
    if (has_word(name, "version") || has_word(name, "minor") || has_word(name, "minute"))
        return nullptr;
    if (has_word(name, "max"))
        return "maximum";
    return has_word(name, "min") ? "minimum" : nullptr;
}

/* A bound has another name for each JSON type. */
static const char *for_type(const char *keyword, const char *type)
{
    static const char *const bounds[][3] = {{"string", "minLength", "maxLength"},
                                            {"array", "minItems", "maxItems"},
                                            {"object", "minProperties", "maxProperties"}};
    const bool is_max = strncmp(keyword, "max", 3) == 0;

    for (size_t i = 0; i < N_ELEMENTS(bounds) && type != nullptr; i++)
        if (strcmp(type, bounds[i][0]) == 0 && (is_max || strncmp(keyword, "min", 3) == 0))
            return bounds[i][is_max ? 2 : 1];
    return keyword;
}

/* A number or a date may stand in quotes. Null may be a value that became part of the name. */
static unsigned types_of(const json_t *value)
{
    const char *text = value_json_word(value);

    if (value == nullptr || json_is_null(value))
        return ANY;
    const bool is_numeric = text != nullptr && strspn(text, "-0123456789") > 0;
    return 1u << json_typeof(value) | (is_numeric ? NUMBER : 0u);
}

const char *keyword_guess(const json_t *schema, const char *unknown)
{
    const unsigned types = types_of(json_object_get(schema, unknown));
    /* YAML reads {type:string} as a name without a value. */
    const struct letters letters = letters_of(unknown, strcspn(unknown, types == ANY ? ":= " : ""));

    if (strncasecmp(unknown, "x-", 2) == 0 || strcmp(unknown, "tsAdditionalProperties") == 0)
        return nullptr;
    const char *guess = by_synonym(&letters, types), *spelled = by_spelling(&letters);
    if (guess == nullptr && spelled != nullptr)
        return spelled;
    if (guess == nullptr && (types & NUMBER) != 0)
        guess = by_bound(unknown);
    return guess != nullptr ? for_type(guess, value_json_word(json_object_get(schema, "type")))
                            : nullptr;
}
