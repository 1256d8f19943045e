#include "common/pure/cert/recovery_expiry.h"

#include "common/pure/base/must.h"

#define PREFIX "expires="
#define PREFIX_BYTES (sizeof(PREFIX) - 1)
constexpr unsigned DIGITS_MAX = 11;
constexpr unsigned MS_PER_S = 1000;

static_assert(PREFIX_BYTES + DIGITS_MAX + 1 + RECOVERY_TEXT_MAX <= RECOVERY_REASON_MAX,
              "the time and the text fit into a reason");

void recovery_set_reason(struct recovery *recovery, uint64_t expires_at_ms, struct span text)
{
    uint64_t seconds = expires_at_ms / MS_PER_S;
    size_t n_digits = 1;

    for (uint64_t rest = seconds / 10; rest > 0; rest /= 10)
        n_digits++;
    MUST(n_digits <= DIGITS_MAX && text.size <= RECOVERY_TEXT_MAX);
    memset(recovery->reason, 0, sizeof(recovery->reason));
    memcpy(recovery->reason, PREFIX, PREFIX_BYTES);
    for (size_t i = n_digits; i > 0; i--, seconds /= 10)
        recovery->reason[PREFIX_BYTES + i - 1] = (char)('0' + seconds % 10);
    size_t size = PREFIX_BYTES + n_digits;
    recovery->reason[size++] = ' ';
    if (text.size > 0)
        memcpy(recovery->reason + size, text.data, text.size);
    recovery->reason_size = (uint32_t)(size + text.size);
}

/* Returns where the text begins; 0: the reason names no time. */
static size_t read_time(const struct recovery *recovery, uint64_t *ret_seconds)
{
    const char *reason = recovery->reason;
    size_t size = recovery->reason_size, at = PREFIX_BYTES;
    uint64_t seconds = 0;

    if (size <= PREFIX_BYTES || memcmp(reason, PREFIX, PREFIX_BYTES) != 0)
        return 0;
    while (at < size && at < PREFIX_BYTES + DIGITS_MAX && reason[at] >= '0' && reason[at] <= '9')
        seconds = seconds * 10 + (uint64_t)(reason[at++] - '0');
    if (at == PREFIX_BYTES || at == size || reason[at] != ' ')
        return 0;
    *ret_seconds = seconds;
    return at + 1;
}

uint64_t recovery_expires_at_ms(const struct recovery *recovery)
{
    uint64_t seconds = 0;

    (void)read_time(recovery, &seconds);
    return seconds * MS_PER_S;
}

struct span recovery_text(const struct recovery *recovery)
{
    uint64_t seconds = 0;
    size_t at = read_time(recovery, &seconds);

    return span_of(recovery->reason + at, recovery->reason_size - at);
}
