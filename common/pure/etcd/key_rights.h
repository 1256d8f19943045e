/*
 * key_rights - the beginnings of the etcd keys to which a gateway confines one caller.
 */
#ifndef APM2_KEY_RIGHTS_H
#define APM2_KEY_RIGHTS_H

#include <stdint.h>

#define KEY_RIGHTS_MAX 32u
#define KEY_RIGHT_BYTES_MAX 200u

struct key_right {
    char beginning[KEY_RIGHT_BYTES_MAX + 1]; /* UTF-8; empty: all keys */
    bool may_write;                          /* besides reading */
};

/* With none, the caller is not confined. */
struct key_rights {
    uint32_t n;
    struct key_right list[KEY_RIGHTS_MAX];
};

#endif
