#include "services/gateway/native/shapes.h"

#include "common/pure/event/event.h"
#include "common/platform/os/mem.h"

constexpr unsigned WAIT_MAX_MS = 86400000;

static bool is_word(const char *text)
{
    while (*text > ' ' && *text <= '~')
        text++;
    return *text == 0;
}

static bool is_hex(const char *text)
{
    return text[strspn(text, "0123456789abcdef")] == 0;
}

static bool is_base64(const char *text)
{
    size_t n = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
    size_t n_padding = strspn(text + n, "=");

    return text[n + n_padding] == 0 && n_padding <= 2 && (n + n_padding) % 4 == 0;
}

const struct text_form form_word = {"^[!-~]*$", is_word, "printable ASCII without blanks"};
const struct text_form form_text = {"^[^\\x00]*$", nullptr, nullptr};
const struct text_form form_hex = {"^[0-9a-f]*$", is_hex, "hex digits in lower case"};
static const struct text_form form_base64 = {
    "^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$", is_base64,
    "base64 with padding"};

static const struct member no_members[] = {{.name = nullptr}};

const struct shape shape_nothing = {.kind = SHAPE_OBJECT, .members = no_members};
const struct shape shape_anything = {.kind = SHAPE_ANY};
const struct shape shape_any_object = {.kind = SHAPE_OBJECT};
const struct shape shape_number = {.kind = SHAPE_NUMBER, .max = SHAPE_NUMBER_MAX};
const struct shape shape_flag = {.kind = SHAPE_FLAG};
const struct shape shape_text = {.kind = SHAPE_TEXT};
const struct shape shape_text_or_null = {.kind = SHAPE_TEXT, .is_nullable = true};
const struct shape shape_texts = ARRAY_OF(shape_text, 0, 0);

const struct shape shape_name = {.kind = SHAPE_TEXT,
                                 .min = 1,
                                 .max = EVENT_RESOURCE_MAX,
                                 .form = &form_word,
                                 .is_confined = true,
                                 .example = "\"jobs/report\""};
const struct shape shape_object_name = {.kind = SHAPE_TEXT,
                                        .min = 1,
                                        .max = OBJECT_NAME_MAX,
                                        .form = &form_word,
                                        .is_confined = true,
                                        .example = "\"jobs/leader\""};
const struct shape shape_object_prefix = {
    .kind = SHAPE_TEXT, .max = OBJECT_NAME_MAX, .form = &form_word};
const struct shape shape_prefix = {
    .kind = SHAPE_TEXT, .max = EVENT_RESOURCE_MAX, .form = &form_word};
const struct shape shape_id = {
    .kind = SHAPE_TEXT, .min = 1, .max = ID_BYTES_MAX, .form = &form_word};
const struct shape shape_hash = {.kind = SHAPE_TEXT, .min = 64, .max = 64, .form = &form_hex};
const struct shape shape_base64 = {.kind = SHAPE_TEXT, .form = &form_base64};
const struct shape shape_ttl = {
    .kind = SHAPE_NUMBER, .min = 1, .max = EVENT_TTL_MAX_MS, .example = "10000"};
const struct shape shape_wait = {.kind = SHAPE_NUMBER, .max = WAIT_MAX_MS};
const struct shape shape_limit = {.kind = SHAPE_NUMBER, .min = 1, .max = PAGE_ROWS_MAX};
const struct shape shape_idempotency_key = {
    .kind = SHAPE_TEXT, .min = 1, .max = 128, .form = &form_word};

const struct shape shape_blocker =
    OBJECT_OF("Blocker", MUST_HAVE("holder", shape_text, "Its holder's name."),
              MUST_HAVE("token", shape_number, "Its fencing token."),
              MUST_HAVE("expires_ms", shape_number, "Its end, unless it is renewed."));

const struct shape shape_error = OBJECT_OF(
    "Error",
    MUST_HAVE("code", shape_text,
              "The name of an error or an outcome, such as LEASE_CONFLICT. Names never change."),
    MUST_HAVE("message", shape_text, "The cause, for people."),
    MAY_HAVE("hint", shape_text, "What to do next."),
    MAY_HAVE("lease", shape_blocker, "With LEASE_CONFLICT: the lease that is in the way."));

static unsigned sextet_of(char digit)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    return (unsigned)(strchr(digits, digit) - digits);
}

uint8_t *shape_base64_decode(const char *text, size_t *ret_size)
{
    size_t n_digits = strcspn(text, "="), size = 0;
    uint8_t *bytes = mem_new(1, n_digits + 1);
    unsigned bits = 0, n_bits = 0;

    for (size_t i = 0; i < n_digits; i++) {
        bits = (bits << 6 | sextet_of(text[i])) & 0xfffu;
        n_bits += 6;
        if (n_bits >= 8) {
            n_bits -= 8;
            bytes[size++] = (uint8_t)(bits >> n_bits);
        }
    }
    *ret_size = size;
    return bytes;
}
