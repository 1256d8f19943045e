/*
 * damage - what a torn write or a bad sector does to a file.
 */
#ifndef APM2_TESTS_DAMAGE_H
#define APM2_TESTS_DAMAGE_H

#include <check.h>
#include <fcntl.h>
#include <stdint.h>
#include <unistd.h>

/* Changes one byte. */
static inline void damage_byte(const char *path, off_t at)
{
    int fd = open(path, O_RDWR);
    uint8_t byte;
    ck_assert_int_eq(pread(fd, &byte, 1, at), 1);
    byte ^= 0x40;
    ck_assert_int_eq(pwrite(fd, &byte, 1, at), 1);
    close(fd);
}

#endif
