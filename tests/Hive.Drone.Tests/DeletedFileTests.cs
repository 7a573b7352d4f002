using System.Security.Cryptography;
using Hive.Drone.Shell;
using Hive.Platform;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class DeletedFileTests
{
    [Fact]
    public void Open_file_counts_once_after_it_has_lost_its_name()
    {
        string path = Path.GetTempFileName(), self = $"{Environment.ProcessId}";
        File.WriteAllBytes(path, RandomNumberGenerator.GetBytes(1 << 20));
        using FileStream open = File.OpenRead(path);
        FileFacts facts = DiskCalls.FactsOf(path)!.Value;
        Assert.DoesNotContain(DiskCensus.DeletedFilesOf([self], facts.Device), file => file.Inode == facts.Inode);

        File.Delete(path);

        Assert.Single(DiskCensus.DeletedFilesOf([self, self, "0"], facts.Device), file => file.Inode == facts.Inode);
    }
}
