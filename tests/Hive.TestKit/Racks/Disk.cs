namespace Hive.TestKit.Racks;

/// <summary>An ext4 file system in a file. Its caller makes one change at a time.</summary>
internal sealed class Disk(string folder, string image)
{
    private bool _isStalled, _isReadOnly, _isFull;

    public string Folder => folder;

    public int Mebibytes { get; set; } = 512;

    public Task CreateAsync() => RunAsync(
        $"mkdir -p $0; truncate -s {Mebibytes}M $1; mkfs.ext4 -q -m 0 -b 4096 $1; mount -o loop,noatime $1 $0");

    public async Task SetAsync(bool isStalled, bool isReadOnly, bool isFull)
    {
        await ThawAsync();
        if (_isReadOnly) return;
        // dd takes the last blocks, and then fails.
        const string Fill = "fallocate -l $(($(stat -f -c %a $0) * 4000)) $0/ballast || :; "
            + "dd if=/dev/zero of=$0/ballast bs=4k oflag=append conv=notrunc || :";
        if (isFull != _isFull) await RunAsync(isFull ? Fill : "rm -f $0/ballast");
        (_isFull, _isReadOnly, _isStalled) = (isFull, isReadOnly, isStalled && !isReadOnly);
        if (_isReadOnly) await RunAsync("mount -o remount,abort $0");
        if (_isStalled) await RunAsync("fsfreeze --freeze $0");
    }

    /// <summary>A process that waits for a stalled disk cannot even be killed.</summary>
    public async Task ThawAsync()
    {
        if (_isStalled) await RunAsync("fsfreeze --unfreeze $0");
        _isStalled = false;
    }

    /// <summary>Mounts a read-only disk anew, which loses what was not synced. The machine must be off.</summary>
    public async Task RepairAsync()
    {
        // The kernel may release the old mount late, so the new one gets a file of its own.
        const string Remount = "umount -l $0; cp --sparse=always $1 $1.new; mv $1.new $1; e2fsck -fy $1 || [ $? = 1 ]; "
            + "mount -o loop,noatime $1 $0";
        if (_isReadOnly) await RunAsync(Remount);
        _isReadOnly = false;
    }

    /// <summary>Copies the files of one moment, as a snapshot of a virtual machine does.</summary>
    public async Task CopyToAsync(Disk other)
    {
        bool wasStalled = _isStalled;
        await SetAsync(isStalled: true, _isReadOnly, _isFull);
        await RunAsync($"tar -C $0 --exclude ./ballast --sparse -c . | tar -C '{other.Folder}' -x");
        await SetAsync(wasStalled, _isReadOnly, _isFull);
    }

    /// <summary>Copies the blocks of a disk that is stalled, and returns the copy's file.</summary>
    public async Task<string> SaveAsync()
    {
        string copy = $"{image}.{Guid.NewGuid():N}";
        await RunAsync($"cp --sparse=always $1 '{copy}'");
        return copy;
    }

    /// <summary>Puts a copy of <see cref="SaveAsync"/> in the disk's place, and uses it up. The machine must be off.</summary>
    public Task RestoreAsync(string copy) => RunAsync($"umount -l $0; mv '{copy}' $1; mount -o loop,noatime $1 $0");

    /// <summary>Puts an empty disk in its place. The machine must be off.</summary>
    public async Task ReplaceAsync()
    {
        await RunAsync("umount -l $0; rm $1");
        await CreateAsync();
    }

    public Task RemoveAsync() => Tool.RunAsync("umount", ["-l", folder]);

    private async Task RunAsync(string script) => (await Tool.RunAsync("sh", ["-ec", script, folder, image])).Must();
}
