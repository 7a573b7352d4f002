using Xunit;

namespace Hive.Runner;

/// <summary>The results of a quick run count only for the sources that it has tested.</summary>
public sealed class GreenMarkTests : IDisposable
{
    private readonly string _repository = Directory.CreateTempSubdirectory("hive-mark-").FullName;

    public GreenMarkTests()
    {
        Directory.CreateDirectory(Logs);
        File.WriteAllText(Source, "a");
        GreenMark.Write(Logs, GreenMark.Describe(_repository));
    }

    private string Logs => Path.Combine(_repository, "artifacts");

    private string Source => Path.Combine(_repository, "source");

    public void Dispose() => Directory.Delete(_repository, recursive: true);

    [Fact]
    public void Unchanged_sources_keep_the_mark() => Assert.True(GreenMark.IsCurrent(Logs, _repository));

    [Fact]
    public void Deleted_file_outdates_the_mark()
    {
        File.Delete(Source);

        Assert.False(GreenMark.IsCurrent(Logs, _repository));
    }

    [Fact]
    public void Older_copy_of_a_file_outdates_the_mark()
    {
        File.SetLastWriteTimeUtc(Source, DateTime.UnixEpoch);

        Assert.False(GreenMark.IsCurrent(Logs, _repository));
    }
}
