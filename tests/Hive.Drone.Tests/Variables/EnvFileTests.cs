using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Drone.Variables;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Variables;

public sealed class EnvFileTests
{
    [Theory]
    [InlineData("# note\n\n  A='$x \\n \"#' # note", "$x \\n \"#")]
    [InlineData("B='\nA=inside\n'\r\nA='one\ntwo'\r\n", "one\ntwo")]
    [InlineData("A='first'\nA='second'\nbroken", "first")]
    [InlineData("A=''", "")]
    [InlineData("A= 'word'", "")]
    [InlineData("AA='other'\n", null)]
    public void Value_is_the_text_between_single_quotes(string text, string? value) =>
        Assert.Equal(new FileValue(value), EnvFile.Find(text, "A"));

    [Theory]
    [InlineData("B='\n'\nA=plain", "line 3 must have its value in single quotes")]
    [InlineData("word\nA='a'", "line 1 must have the form NAME='VALUE'")]
    [InlineData("A ='a'", "line 1 has a space before the =")]
    [InlineData("A='a", "line 1 lacks the closing quote")]
    [InlineData("A='a'b", "line 1 has text after the closing quote")]
    public void Malformed_entry_is_reported_with_its_line(string text, string problem) =>
        Assert.Equal(new FileValue(null, problem), EnvFile.Find(text, "A"));

    [Theory]
    [InlineData("cp ../outside real; ln -s real env", "a", false)]
    [InlineData("true", null, false)]
    [InlineData("ln -s ../outside env", null, true)]
    [InlineData("mkfifo env", null, true)]
    [InlineData("cp ../outside env; truncate -s 2M env", null, true)]
    public async Task Only_a_small_regular_file_inside_the_volume_is_read(string script, string? value, bool hasProblem)
    {
        string folder = Directory.CreateTempSubdirectory("hive-env-").FullName;
        await Script.RunAsync(folder, $"echo \"A='a'\" >outside; mkdir volume; cd volume; {script}");

        FileValue read = EnvFileReader.Read($"{folder}/volume", new FileKeySelector { Path = "env", Key = "A", Optional = true });

        Directory.Delete(folder, recursive: true);
        Assert.Equal((value, hasProblem), (read.Value, read.Problem is not null));
    }
}
