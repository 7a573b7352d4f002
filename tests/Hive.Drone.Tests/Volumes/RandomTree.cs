using System.Text;
using Hive.Images;
using Hive.Images.Layers;
using Hive.Platform;

namespace Hive.Drone.Tests.Volumes;

/// <summary>Fills a folder from a seed, up to the limits of Linux and of the packer. Works with handles, as a container can.</summary>
internal sealed class RandomTree(int seed)
{
    private static readonly string[] Letters = ["a", "ü", "語", "😀", " ", "\n", "\\", "=", "%25", "%3D", "%", ".", ".wh.", "*"];
    private static readonly int[] NameBytes = [4, 12, 98, 101, 155, 255], Sizes = [0, 1, 511, 512, 4095, 4096, 4097, 65_536, 70_000];
    private static readonly int[] Depths = [1, 2, 3, 5, 20, 40, 60, ImageLimits.PathDepth];
    private static readonly long[] Times = [-86_400, 0, 1_700_000_000, 9_000_000_000];
    private readonly Random _random = new(seed);

    public void Fill(string folder) => Fill(folder, Depths[seed % Depths.Length], linkable: null);

    private void Fill(string path, int depth, string? linkable)
    {
        using DirectoryHandle folder = DirectoryHandle.Open(path);
        for (int left = depth == 1 ? 8 : _random.Next(3); left > 0; left--)
        {
            string entry = FreeName(folder);
            TarItemKind kind = Create(entry, linkable);
            if (kind != TarItemKind.HardLink) Describe(entry, kind);
            if (kind != TarItemKind.Folder) linkable = entry;
        }
        if (depth > 1) Fill(Directory.CreateDirectory(FreeName(folder)).FullName, depth - 1, linkable);
        Describe(path, TarItemKind.Folder);
    }

    private TarItemKind Create(string path, string? linkable)
    {
        switch (_random.Next(7))
        {
            case 0:
                FileCalls.MakeSymbolicLink(path, Pick(["/", "../", "x//"]) + Text(Pick([4, 100, 4092])));
                return TarItemKind.SymbolicLink;
            case 1 when linkable is not null:
                FileCalls.MakeHardLink(path, linkable);
                return TarItemKind.HardLink;
            case 2:
                FileCalls.MakeSpecial(path, TarItemKind.Pipe, default);
                return TarItemKind.Pipe;
            case 3:
                FileCalls.MakeFolder(path);
                return TarItemKind.Folder;
            default:
                WriteFile(path);
                return TarItemKind.File;
        }
    }

    private void WriteFile(string path)
    {
        using FileStream file = File.Create(path);
        for (int left = _random.Next(5); left > 0; left--)
        {
            byte[] part = new byte[Pick(Sizes)];
            if (_random.Next(2) == 0) _random.NextBytes(part);
            file.Write(part);
        }
    }

    private void Describe(string path, TarItemKind kind)
    {
        if (HostCalls.IsRoot) FileCalls.SetOwner(path, Pick([0u, 1000u, 3_000_000u]), Pick([0u, 70u, uint.MaxValue - 1]));
        if (kind is TarItemKind.File or TarItemKind.Folder)
        {
            // An older tmpfs has no such attributes. The other properties of the file are compared then.
            _ = FileCalls.TrySetAttribute(path, "user." + Text(12), Encoding.UTF8.GetBytes(Text(_random.Next(40))));
        }
        if (kind != TarItemKind.SymbolicLink) File.SetUnixFileMode(path, (UnixFileMode)_random.Next(1 << 12) | PrivateFiles.OwnerFolder);
        FileCalls.SetTime(path, new FileTime(Pick(Times), Pick([0, 1, 999_999_999])));
    }

    private string FreeName(DirectoryHandle folder)
    {
        string path = $"{folder.Path}/{Text(Pick(NameBytes))}";
        return FileCalls.Find(path) is null ? path : FreeName(folder);
    }

    private string Text(int bytes)
    {
        var text = new StringBuilder();
        for (string next = Pick(Letters); Encoding.UTF8.GetByteCount(next) <= bytes; next = Pick(Letters))
        {
            text.Append(next);
            bytes -= Encoding.UTF8.GetByteCount(next);
        }
        return text.Append('z', bytes).ToString();
    }

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];
}
