#include "common/platform/net/zmtp_filter.h"

#include "common/pure/base/must.h"

constexpr unsigned GREETING_BYTES = 64;
constexpr unsigned FLAG_LONG = 2;
constexpr unsigned FLAG_COMMAND = 4;
constexpr unsigned HANDSHAKE_COMMANDS = 2;

/* The first letters of HELLO or WELCOME; then of INITIATE, READY or ERROR. */
static const char *const initials[HANDSHAKE_COMMANDS] = {"HW", "IRE"};

static bool is_in_handshake(const struct zmtp_filter *filter)
{
    return filter->n_commands < HANDSHAKE_COMMANDS;
}

static enum zmtp_field take_greeting(struct zmtp_filter *filter, uint8_t byte)
{
    static const char expected[] = "\377????????\177\003?CURVE"; /* '?': any byte */
    uint8_t at = filter->at++;

    if (at < sizeof(expected) && expected[at] != '?' && (uint8_t)expected[at] != byte)
        return ZMTP_REFUSED;
    return filter->at < GREETING_BYTES ? ZMTP_GREETING : ZMTP_FLAGS;
}

static enum zmtp_field take_flags(struct zmtp_filter *filter, uint8_t byte)
{
    unsigned allowed = is_in_handshake(filter) ? FLAG_LONG | FLAG_COMMAND : FLAG_LONG;

    filter->at = (byte & FLAG_LONG) != 0 ? sizeof(uint64_t) : 1;
    return (byte & ~allowed) == 0 ? ZMTP_SIZE : ZMTP_REFUSED;
}

static enum zmtp_field take_size(struct zmtp_filter *filter, uint8_t byte)
{
    filter->body_bytes = filter->body_bytes << 8 | byte;
    if (--filter->at > 0)
        return ZMTP_SIZE;
    if (filter->body_bytes <= 2) /* every frame of CURVE has a name */
        return ZMTP_REFUSED;
    if (!is_in_handshake(filter))
        return ZMTP_BODY;
    return filter->body_bytes <= ZMTP_COMMAND_BYTES_MAX ? ZMTP_NAME : ZMTP_REFUSED;
}

/* Its length comes first, then its letters. */
static enum zmtp_field take_name(struct zmtp_filter *filter, uint8_t byte)
{
    filter->body_bytes--;
    if (filter->at++ == 0)
        return ZMTP_NAME;
    return byte != 0 && strchr(initials[filter->n_commands++], byte) ? ZMTP_BODY : ZMTP_REFUSED;
}

static enum zmtp_field take(struct zmtp_filter *filter, uint8_t byte)
{
    switch (filter->field) {
    case ZMTP_GREETING:
        return take_greeting(filter, byte);
    case ZMTP_FLAGS:
        return take_flags(filter, byte);
    case ZMTP_SIZE:
        return take_size(filter, byte);
    case ZMTP_NAME:
        return take_name(filter, byte);
    case ZMTP_BODY:
    case ZMTP_REFUSED:
        break;
    }
    MUST_NOT_REACH("a field that is read byte by byte");
}

/* Returns how many of the bytes at hand belong to the body. */
static size_t skip_body(struct zmtp_filter *filter, size_t size)
{
    size_t skipped = filter->body_bytes < size ? (size_t)filter->body_bytes : size;

    filter->body_bytes -= skipped;
    if (filter->body_bytes == 0)
        filter->field = ZMTP_FLAGS;
    return skipped;
}

bool zmtp_filter_allows(struct zmtp_filter *filter, struct span bytes)
{
    for (size_t i = 0; i < bytes.size && filter->field != ZMTP_REFUSED;) {
        if (filter->field == ZMTP_BODY)
            i += skip_body(filter, bytes.size - i);
        else
            filter->field = take(filter, bytes.data[i++]);
    }
    return filter->field != ZMTP_REFUSED;
}
