#include "common/platform/json/json_read.h"

/* What jansson 2.14 allocates, malloc's rounding included: an object with its first
 * buckets; an array with its first slots; a member's pair and its share of the buckets;
 * a string's two pieces; the slot and the value that a comma announces. Growing holds old
 * and new at once. */
constexpr unsigned COST_OBJECT = 288;
constexpr unsigned COST_ARRAY = 136;
constexpr unsigned COST_MEMBER = 144;
constexpr unsigned COST_STRING = 64;
constexpr unsigned COST_ITEM = 72;

struct scale {
    uint64_t cost;
    bool is_in_string, is_escaped;
};

static void weigh_in_string(struct scale *scale, uint8_t byte)
{
    scale->cost++;
    if (scale->is_escaped)
        scale->is_escaped = false;
    else if (byte == '\\')
        scale->is_escaped = true;
    else if (byte == '"')
        scale->is_in_string = false;
}

static void weigh(struct scale *scale, uint8_t byte)
{
    if (byte == '{')
        scale->cost += COST_OBJECT;
    else if (byte == '[')
        scale->cost += COST_ARRAY;
    else if (byte == ':')
        scale->cost += COST_MEMBER;
    else if (byte == ',')
        scale->cost += COST_ITEM;
    else if (byte == '"')
        scale->cost += COST_STRING;
    scale->is_in_string = byte == '"';
}

uint64_t json_cost(struct span text)
{
    struct scale scale = {0};

    for (size_t i = 0; i < text.size; i++) {
        if (scale.is_in_string)
            weigh_in_string(&scale, text.data[i]);
        else
            weigh(&scale, text.data[i]);
    }
    return scale.cost;
}

uint64_t json_cost_limit(size_t size, uint64_t base)
{
    return min_u64(base + (uint64_t)JSON_COST_PER_BYTE * size, JSON_COST_MAX);
}

enum apm_err json_check_cost(struct span text, uint64_t base, struct error_detail *ret_detail)
{
    if (json_cost(text) > json_cost_limit(text.size, base))
        return explain(ret_detail, APM_ERR_TOO_LARGE,
                       "too many JSON values for a text of %zu bytes", text.size);
    return APM_OK;
}

enum apm_err json_read(struct span text, json_t **ret_json, struct error_detail *ret_detail)
{
    json_error_t error;
    enum apm_err err = json_check_cost(text, JSON_COST_BASE, ret_detail);

    if (err != APM_OK)
        return err;
    json_t *json = json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES, &error);
    if (json == nullptr)
        return explain(ret_detail, APM_ERR_BAD_INPUT, "not JSON: line %d, column %d: %s",
                       error.line, error.column, error.text);
    *ret_json = json;
    return APM_OK;
}

bool json_has_few_values(struct span text)
{
    size_t n_commas = 0;

    for (size_t i = 0; i < text.size; i++)
        n_commas += text.data[i] == ',';
    return n_commas < JSON_FEW_VALUES;
}
