#include "common/platform/json/read_json.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"

/* READ_BY_NAME and READ_AT_HEIGHT show in the presence of their members. */
static const struct {
    enum read_flag flag;
    const char *name;
} flag_names[] = {
    {READ_TYPED_REPLY, "typed"}, {READ_LARGE, "large"}, {READ_WITNESS, "witness"},
    {READ_STALE, "stale"},       {READ_NOW, "now"},     {READ_KEYS_ONLY, "keys_only"},
    {READ_FOLDERS, "folders"},   {READ_WAKES, "wakes"}, {READ_PARTIES, "parties"},
    {READ_SIGNERS, "signers"},
};

/* ---- printing requests ---- */

static void print_text(struct buf *args, const char *name, struct span text)
{
    (void)buf_printf(args, ",\"%s\":", name);
    (void)buf_json_string(args, text);
}

static void print_text_if_given(struct buf *args, const char *name, struct span text)
{
    if (text.size > 0)
        print_text(args, name, text);
}

static void print_number(struct buf *args, const char *name, uint64_t number)
{
    (void)buf_printf(args, ",\"%s\":%llu", name,
                     (unsigned long long)(number < INT64_MAX ? number : INT64_MAX));
}

static void print_opening(struct buf *args, struct span space, uint64_t flags)
{
    (void)buf_text(args, "{\"namespace\":");
    (void)buf_json_string(args, space);
    for (size_t i = 0; i < N_ELEMENTS(flag_names); i++)
        if ((flags & flag_names[i].flag) != 0)
            (void)buf_printf(args, ",\"%s\":true", flag_names[i].name);
}

static const char *name_member(const struct wire_page_request *request)
{
    return page_request_is_of_objects(request) ? "name" : "resource";
}

static void print_page(const struct wire_page_request *request, struct buf *args)
{
    print_opening(args, request->space, request->flags);
    print_text(args, "table", request->table);
    if ((request->flags & READ_BY_NAME) != 0)
        print_text(args, name_member(request), request->name);
    else
        print_text_if_given(args, "prefix", request->prefix);
    if ((request->flags & READ_AT_HEIGHT) != 0)
        print_number(args, "at_height", request->at_height);
    if (!page_request_is_of_objects(request)) {
        print_number(args, "time_ms", request->time_ms);
        print_number(args, "cursor", request->cursor);
        return;
    }
    print_text_if_given(args, "from", request->from);
    print_text_if_given(args, "to", request->to);
    print_text_if_given(args, "after", request->after);
    print_text_if_given(args, "lease", request->lease);
    print_number(args, "limit", request->limit);
}

static void print_stream(const struct wire_stream_request *request, struct buf *args)
{
    print_opening(args, request->space, request->flags);
    print_text(args, "kind", log_text(stream_kind_name((enum stream_kind)request->kind)));
    print_number(args, "from", request->from);
    print_number(args, "id", request->id);
    print_number(args, "wait_ms", request->wait_ms);
    (void)buf_text(args, ",\"filter\":\"");
    (void)buf_hex(args, request->filter);
    (void)buf_char(args, '"');
}

const char *read_json_verb(const struct typed_read *read)
{
    return read->is_stream ? "stream" : "page";
}

void read_json_print_args(const struct typed_read *read, struct buf *ret_args)
{
    if (read->is_stream)
        print_stream(&read->stream, ret_args);
    else
        print_page(&read->page, ret_args);
    print_text_if_given(ret_args, "within", read->within);
    (void)buf_char(ret_args, '}');
}

/* ---- parsing requests ---- */

/* An absent member leaves the default in place. False: the member has another type. */
static bool parse_text(const json_t *args, const char *name, struct span *text)
{
    const json_t *value = json_object_get(args, name);

    if (json_is_string(value))
        *text = span_of(json_string_value(value), json_string_length(value));
    return value == nullptr || json_is_string(value);
}

static bool parse_number(const json_t *args, const char *name, uint64_t *number)
{
    return json_object_get(args, name) == nullptr || json_field_u64(args, name, INT64_MAX, number);
}

static uint64_t parse_flags(const json_t *args)
{
    uint64_t flags = 0;

    for (size_t i = 0; i < N_ELEMENTS(flag_names); i++)
        if (json_flag(args, flag_names[i].name))
            flags |= flag_names[i].flag;
    return flags;
}

static const char *parse_objects(const json_t *args, struct wire_page_request *request)
{
    if (!parse_text(args, "from", &request->from) || !parse_text(args, "to", &request->to) ||
        !parse_text(args, "after", &request->after) || !parse_text(args, "lease", &request->lease))
        return "from, to, after and lease: must be texts";
    return parse_number(args, "limit", &request->limit) ? nullptr
                                                        : "limit: must be a number of rows";
}

const char *read_json_parse_page(const json_t *args, struct wire_page_request *ret_request)
{
    struct wire_page_request request = {.flags = parse_flags(args) & READ_PAGE_FLAGS,
                                        .space = log_text(NAMESPACE_KERNEL),
                                        .limit = INT64_MAX};

    if (!json_is_object(args))
        return "the arguments must be a JSON object, without NUL in any text";
    if (!parse_text(args, "namespace", &request.space) ||
        !parse_text(args, "table", &request.table) ||
        !parse_text(args, name_member(&request), &request.name) ||
        !parse_text(args, "prefix", &request.prefix))
        return "namespace, table, name, resource and prefix: must be texts";
    if (json_object_get(args, name_member(&request)) != nullptr)
        request.flags |= READ_BY_NAME;
    if (json_object_get(args, "at_height") != nullptr)
        request.flags |= READ_AT_HEIGHT;
    /* Any other value of these counts as 0. */
    (void)parse_number(args, "at_height", &request.at_height);
    (void)parse_number(args, "time_ms", &request.time_ms);
    (void)parse_number(args, "cursor", &request.cursor);
    const char *flaw =
        page_request_is_of_objects(&request) ? parse_objects(args, &request) : nullptr;
    if (flaw == nullptr)
        *ret_request = request;
    return flaw;
}

const char *read_json_parse_stream(const json_t *args,
                                   uint8_t filter[STREAM_KEYS_MAX * STREAM_KEY_BYTES],
                                   struct wire_stream_request *ret_request)
{
    const json_t *hex = json_object_get(args, "filter");
    struct wire_stream_request request = {.flags = parse_flags(args) & READ_STREAM_FLAGS,
                                          .space = log_text(NAMESPACE_KERNEL),
                                          .filter = span_of(filter, json_string_length(hex) / 2)};

    if (!json_is_object(args))
        return "the arguments must be a small JSON object";
    if (!parse_text(args, "namespace", &request.space))
        return "namespace: must be a text";
    while (request.kind < STREAM_KINDS &&
           strcmp(json_text(args, "kind"), stream_kind_name((enum stream_kind)request.kind)) != 0)
        request.kind++;
    if (!json_field_u64(args, "from", INT64_MAX, &request.from))
        return "from: must be a record's number";
    if (!parse_number(args, "wait_ms", &request.wait_ms) || !parse_number(args, "id", &request.id))
        return "wait_ms and id: must be numbers";
    if (hex != nullptr && (request.filter.size > STREAM_KEYS_MAX * STREAM_KEY_BYTES ||
                           !json_hex(hex, request.filter.size, filter)))
        return "filter: must be at most 400 keys of 8 hex digits each";
    *ret_request = request;
    return nullptr;
}
