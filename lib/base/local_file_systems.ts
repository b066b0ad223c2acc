/** Lists Linux's file systems that only one computer can mount. */

/** The types in statfs(2), by name. Any other counts as a share: that mistake costs only speed. */
export const LOCAL_FILE_SYSTEMS: Readonly<Record<string, number>> = {
  bcachefs: 0xca451a4e,
  btrfs: 0x9123683e,
  ecryptfs: 0xf15f,
  exfat: 0x2011bab0,
  ext2: 0xef53,
  ext3: 0xef53,
  ext4: 0xef53,
  f2fs: 0xf2f52010,
  jfs: 0x3153464a,
  ntfs3: 0x7366746e,
  overlay: 0x794c7630,
  ramfs: 0x858458f6,
  tmpfs: 0x01021994,
  vfat: 0x4d44,
  xfs: 0x58465342,
  zfs: 0x2fc12fc1,
};
