using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Hive.Images.Layers;
using Hive.Platform;

namespace Hive.Images.Volumes;

/// <summary>
/// Unpacks the archive of a volume as a drone does, and compares the folder with the archive. It needs no
/// privileges: owners, attributes and set-id bits are read but not applied, and a pipe stands for a device.
/// </summary>
public sealed class VolumeTrial(string folder)
{
    private const UnixFileMode Permissions = (UnixFileMode)0b111_111_111, OfOwner = (UnixFileMode)0b111_000_000;

    /// <summary>One for each entry, in the order of the archive.</summary>
    private readonly List<UInt128> _digests = [];

    /// <summary>The number of files, folders and links below the top folder.</summary>
    public int Entries => Math.Max(0, _digests.Count - 1);

    /// <param name="archive">Must come from <see cref="VolumeArchive.Pack"/>, because the order of its entries counts.</param>
    /// <param name="freeBytes">Tells how much more the folder may take.</param>
    /// <exception cref="IOException">The archive is malformed, or cannot be unpacked.</exception>
    public Task UnpackAsync(Stream archive, Func<long> freeBytes, CancellationToken cancellation) => ConnectAsync(
        // The unpacker blocks, so only this copy lets a cancellation end the wait for a silent archive.
        to => archive.CopyToAsync(to, cancellation),
        read => ConnectAsync(
            OnThread(to => CopyUnprivileged(read, to)), OnThread(from => VolumeArchive.Unpack(from, folder, freeBytes))));

    /// <param name="compared">Receives the number of bytes so far.</param>
    /// <exception cref="IOException">A name, type, mode, link or content differs.</exception>
    public Task CompareAsync(Action<long> compared, CancellationToken cancellation) => ConnectAsync(
        OnThread(to => VolumeArchive.Pack(folder, to, cancellation)), OnThread(from => Compare(from, compared)));

    private void CopyUnprivileged(Stream archive, Stream to)
    {
        var items = new TarItems(archive) { IsOfVolume = true };
        var output = new TarOutput(to);
        while (items.Next() is { } item)
        {
            TarItem plain = item with
            {
                Kind = item.Kind is TarItemKind.BlockDevice or TarItemKind.CharacterDevice ? TarItemKind.Pipe : item.Kind,
                Mode = (item.Mode & Permissions) | OfOwner,
                User = 0,
                Group = 0,
                Device = default,
                Attributes = [],
            };
            output.Begin(plain);
            _digests.Add(CopyContent(plain, items, to));
            output.Pad(plain.Bytes);
        }
        archive.CopyTo(Stream.Null);
        output.End();
    }

    private void Compare(Stream packed, Action<long> compared)
    {
        var items = new TarItems(packed) { IsOfVolume = true };
        int count = 0;
        for (; items.Next() is { } item; count++)
        {
            UInt128 digest = CopyContent(item, items, Stream.Null);
            compared(items.Position);
            if (count == _digests.Count || digest != _digests[count])
            {
                throw new ImageException($"the restored folder differs from the archive at {item.Name}");
            }
        }
        if (count < _digests.Count) throw new ImageException("the restored folder lacks the last entries of the archive");
        packed.CopyTo(Stream.Null);
    }

    /// <summary>Returns the digest of the entry. A hard link has the mode of its target, whatever its header says.</summary>
    private static UInt128 CopyContent(TarItem item, TarItems content, Stream to)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        UnixFileMode mode = item.Kind == TarItemKind.HardLink ? UnixFileMode.None : item.Mode;
        hash.AppendData(FileNames.Encode($"{item.Kind}\0{item.Name}\0{item.Link}\0{(int)mode}\0"));
        while (content.NextPart() is { IsEmpty: false } part)
        {
            hash.AppendData(part);
            to.Write(part);
        }
        return BinaryPrimitives.ReadUInt128LittleEndian(hash.GetHashAndReset());
    }

    private static Func<Stream, Task> OnThread(Action<Stream> work) => stream =>
        Task.Factory.StartNew(() => work(stream), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs a writer beside its reader. The failure of one ends the other.</summary>
    private static Task ConnectAsync(Func<Stream, Task> write, Func<Stream, Task> read)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1 << 20, resumeWriterThreshold: 1 << 19, minimumSegmentSize: 64 << 10,
            useSynchronizationContext: false));
        return Task.WhenAll(
            RunAsync(write, pipe.Writer.AsStream(), pipe.Writer.Complete), RunAsync(read, pipe.Reader.AsStream(), pipe.Reader.Complete));

        static async Task RunAsync(Func<Stream, Task> work, Stream end, Action<Exception?> complete)
        {
            try
            {
                await work(end);
                complete(null);
            }
            catch (Exception failure)
            {
                complete(failure);
                throw;
            }
        }
    }
}
