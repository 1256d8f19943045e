#include "services/gateway/server/gzip.h"

#include <zlib.h>

#include "common/pure/base/must.h"

constexpr int DETECT_FORMAT = 32; /* added to the window's bits */

enum gzip_result gzip_inflate(struct span packed, struct buf *plain)
{
    z_stream stream = {.next_in = (Bytef *)(uintptr_t)packed.data, .avail_in = (uInt)packed.size};
    uint8_t part[16 * 1024];
    int result = Z_OK;

    MUST(inflateInit2(&stream, MAX_WBITS + DETECT_FORMAT) == Z_OK);
    while (result == Z_OK && !plain->overflow) {
        stream.next_out = part;
        stream.avail_out = sizeof(part);
        result = inflate(&stream, Z_NO_FLUSH);
        (void)buf_append(plain, part, sizeof(part) - stream.avail_out);
        if (result == Z_STREAM_END && stream.avail_in > 0) /* another member follows */
            result = inflateReset(&stream);
    }
    (void)inflateEnd(&stream);
    if (plain->overflow)
        return GZIP_TOO_LARGE;
    return result == Z_STREAM_END ? GZIP_OK : GZIP_DAMAGED;
}
