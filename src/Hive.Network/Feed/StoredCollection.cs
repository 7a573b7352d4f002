using System.Buffers;
using System.Collections.Immutable;
using Hive.Objects;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Network.Feed;

/// <summary>A collection in a private file: one object as JSON on each line, then an empty line. Not thread-safe.</summary>
internal sealed class StoredCollection<T>(string file) where T : HiveObject, new()
{
    private const int ObjectsPerSecond = 200;
    private ImmutableSortedDictionary<string, T>? _written;
    private bool _isRead, _hasTold;

    /// <summary>The time until the next write. It grows with the collection, so that writing takes a bounded share of the time.</summary>
    public static TimeSpan PauseAfter(int objects) => TimeSpan.FromSeconds(2 + objects / ObjectsPerSecond);

    /// <summary>Writes the objects if they have changed. A failure is logged, and the next call tries again.</summary>
    public void Write(ImmutableSortedDictionary<string, T> objects, ILogger log)
    {
        if (ReferenceEquals(objects, _written)) return;
        var content = new ArrayBufferWriter<byte>();
        foreach (T value in objects.Values)
        {
            HiveJson.Write(content, value);
            content.Write("\n"u8);
        }
        content.Write("\n"u8);
        try
        {
            PrivateFiles.CreateFolder(Path.GetDirectoryName(file)!);
            WholeFiles.Write(file, content.WrittenSpan);
            (_written, _hasTold) = (objects, false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_hasTold) log.StateNotKept(file, failure.Message);
            _hasTold = true;
        }
    }

    /// <summary>Null if there is no whole file, and at each call after the first. A damaged file is logged.</summary>
    public List<T>? Read(ILogger log)
    {
        if (_isRead || !File.Exists(file)) return null;
        _isRead = true;
        try
        {
            var objects = new List<T>();
            ReadOnlyMemory<byte> rest = SystemFile.ReadBytes(file);
            while (rest.Span.IndexOf((byte)'\n') is > 0 and var end && HiveJson.Read<T>(rest[..end]).Value is { } value)
            {
                objects.Add(value);
                rest = rest[(end + 1)..];
            }
            if (rest.Span is [(byte)'\n']) return objects;
            log.ObjectUnreadable(file, "the file is damaged, so this node waits for a queen");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.ObjectUnreadable(file, failure.Message);
        }
        return null;
    }
}
